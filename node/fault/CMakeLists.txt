# What only the fault build of a node has: kiwi-node-fault, installed only with the laboratory.
kiwi_library(lab_node
  SOURCES actor_clock.cpp control.cpp disk_control.cpp fault_clock.cpp fault_options.cpp
  LINK kiwi::node_options kiwi::actors kiwi::storage_testing CLI11::CLI11)
kiwi_program(kiwi-node-fault
  SOURCES main.cpp ../os/background.cpp ../os/descriptors.cpp ../os/heap.cpp ../run_node.cpp
  LINK kiwi::lab_node kiwi::fault_points kiwi::node_log kiwi::node_options kiwi::embedding Systemd::systemd)
