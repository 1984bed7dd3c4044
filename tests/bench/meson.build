executable('members_bench', 'members_bench.c', dependencies: proto_dep, build_by_default: false)
