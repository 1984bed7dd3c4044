subdir('mta')
subdir('unit')
subdir('dns')
if get_option('fuzz')
  subdir('fuzz')
endif
subdir('adversarial')
subdir('bench')
subdir('simulation')
