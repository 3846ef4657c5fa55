// An HTTP server that says who it is and who asked.
#pragma once

#include <cstdint>
#include <string>

// Answers until the process is told to end, then until its connections have ended, at most five
// seconds. Returns the exit code.
int Serve(std::uint16_t port, const std::string& name);
