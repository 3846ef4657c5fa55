#include "command.h"

namespace swarm::ctl {

Command ImageCommands() { return {"image", {}, "", "Manage the images of nodes", {}, {}, nullptr}; }

}  // namespace swarm::ctl
