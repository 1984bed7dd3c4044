shared_module('clock_offset', 'clock_offset.c', name_prefix: '', override_options: ['b_sanitize=none'])
