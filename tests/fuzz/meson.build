# For clang, with -Dfuzz=true. Each runs for a while as a test; for longer: build/check/sanitize/tests/fuzz/strings_fuzz -max_total_time=3600
foreach name : ['bytes', 'strings']
  test(name, executable(name + '_fuzz', name + '_fuzz.c', include_directories: root_inc, link_with: [people, agent_lib],
    dependencies: [cli_dep, agent_deps], link_args: '-fsanitize=fuzzer'),
    args: ['-runs=20000', '-max_total_time=40', '-seed=1', '-print_final_stats=0', '-close_fd_mask=0', '-max_len=4000', '-len_control=20'],
    suite: 'fuzz', timeout: 300)
endforeach
