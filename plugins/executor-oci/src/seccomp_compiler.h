// Compiling a seccomp filter takes a runtime as long as all else of a start. So the executor
// compiles the default filter once, and hands crun the program.
#pragma once

#include <string>

namespace swarm::executor_oci {

// `filter`: the object `linux.seccomp`. Returns the BPF program in base64, for crun's annotation
// run.oci.seccomp_bpf_data. Empty if the filter has anything unusual; the runtime then compiles it.
std::string CompileSeccomp(const std::string& filter);

}  // namespace swarm::executor_oci
