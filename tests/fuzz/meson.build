# Fuzz targets; see fuzz.h. Every build replays the seeds. With clang and -Dfuzz=true each target also runs
# under libFuzzer for a moment. For a longer run:
#   mkdir found
#   build/check/sanitize/tests/fuzz/agent_fuzz -max_total_time=3600 found tests/fuzz/corpus/agent
foreach name : ['agent', 'core', 'ingress', 'wire']
  corpus = meson.current_source_dir() / 'corpus' / name
  options = {'link_with': [people, agent_lib], 'dependencies': [cli_dep, agent_deps]}
  if get_option('fuzz')
    target = executable(name + '_fuzz', name + '_fuzz.c', link_args: '-fsanitize=fuzzer', kwargs: options)
    # libFuzzer writes what it finds into the first directory, so that is not the one in the sources.
    found = meson.current_build_dir() / name + '_found'
    run_command('mkdir', '-p', found, check: true)
    limits = ['-runs=20000', '-max_total_time=30', '-max_len=4000', '-seed=1']
    test(name + '_fuzz', target, args: [limits, found, corpus], suite: 'fuzz', timeout: 300)
  else
    target = executable(name + '_fuzz', name + '_fuzz.c', 'replay.c', kwargs: options)
    test(name + '_corpus', target, args: corpus, suite: 'unit', timeout: 120)
  endif
endforeach
