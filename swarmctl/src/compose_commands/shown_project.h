// Gives a project the form in which `docker compose config` prints it.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "compose/project.h"

namespace swarm::ctl {

struct ShownForm {
  // These services and those that they depend on. If empty, all services.
  std::vector<std::string> services;
  // Adds what other keys imply: the names of objects, the network `default`, and dependencies.
  bool normalizes = true;
  bool keeps_unused = false;  // the networks, volumes, secrets and configs that no service uses
  bool resolves_paths = true;
  // False if the project's variables were kept. Then dollars stay single, and values as written.
  bool is_interpolated = true;
};

// Fails if the project lacks one of the form's services.
Result<config::Node> ShownProject(const compose::Project& project, const ShownForm& form);

// Returns the keys of the services of a shown project, each after those that it depends on.
std::vector<std::string> ServicesInOrder(const config::Node& shown);

// Adds the empty values that only Compose's JSON has.
nlohmann::json ShownJson(const config::Node& shown);

}  // namespace swarm::ctl
