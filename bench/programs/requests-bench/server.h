// An HTTP server that answers with its own name and the client's address.
#pragma once

#include <cstdint>
#include <string>

// Serves until the process is told to stop, and then for at most five more seconds until its
// connections have closed. Returns the exit code.
int Serve(std::uint16_t port, const std::string& name);
