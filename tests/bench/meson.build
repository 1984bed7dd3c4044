executable('members_bench', 'members_bench.c', include_directories: root_inc, dependencies: codec_dep, build_by_default: false)
