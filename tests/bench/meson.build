foreach name : ['idle_bench', 'members_bench']
  executable(name, name + '.c', 'pair.c', dependencies: store_dep)
endforeach
