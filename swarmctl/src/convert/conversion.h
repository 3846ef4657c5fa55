// The parts of ToStack, each in a file of its own.
#pragma once

#include <map>
#include <string>

#include "convert/fields.h"
#include "convert/stack.h"

namespace swarm::ctl::convert {

// What the parts share.
struct Conversion {
  const compose::Project& project;
  const compose::Sources& sources;
  Stack stack{};
  // The definitions by their keys, because the tree's maps are searched from their start.
  std::map<std::string, Fields> networks{};
  std::map<std::string, Fields> secrets{};
  std::size_t ports = 0;  // of all services so far

  void Warn(const Fields& at, const std::string& text) {
    stack.warnings.push_back(at.place() + ": " + text);
  }
};

// One service while it is converted.
struct ServiceDraft {
  std::string key;
  Fields fields;
  StackService out{};

  // "services.web.ports", for messages.
  std::string Path(const std::string& below) const { return "services." + key + "." + below; }
  pb::TaskSpec& task() { return *out.spec.mutable_task(); }
  pb::ContainerSpec& container() { return *task().mutable_container(); }
  void SetLabel(std::string_view name, const std::string& value) {
    (*out.spec.mutable_annotations()->mutable_labels())[std::string(name)] = value;
  }
};

using Drafts = std::map<std::string, ServiceDraft>;

// Engines refuse aliases on their predefined networks.
inline bool TakesAliases(const std::string& network) {
  return network != "host" && network != "bridge" && network != "none";
}

// objects.cpp: the top-level keys besides `services`.
// Adds all volumes, secrets and configs to the stack, the last two still without content.
void DeclareObjects(Conversion& all);
// Call it after the services, which mark the secrets and configs that they use as not skipped.
Status ReadContents(Conversion& all);
// Returns the value of the variable that a secret or config names under `environment`.
Result<std::string> VariableOf(const Conversion& all, const Fields& definition);
StackNetwork ToNetwork(const std::string& stack, const std::string& key, const Fields& definition);
// Reports the networks in use whose names have lost their dots. Fails if two have become one.
Status CheckNetworkNames(Conversion& all);

// Each sets its fields of the service.
Status ConvertContainer(Conversion& all, ServiceDraft& service);
Status ConvertDeployment(Conversion& all, ServiceDraft& service);
Status ConvertNetworking(Conversion& all, ServiceDraft& service);
Status ConvertMounts(Conversion& all, ServiceDraft& service);
Status ConvertPrivileges(Conversion& all, ServiceDraft& service);
Status ConvertBuild(Conversion& all, ServiceDraft& service);

// aliases.cpp: call it when all services have their networks and their `depends_on`.
Status ConvertAliases(Conversion& all, Drafts& drafts);

// pre_start.cpp: each step becomes a job. Call it when the services are complete.
Status ConvertPreStart(Conversion& all, Drafts& drafts);
// `number` begins at 1.
std::string KeyOfPreStartStep(const std::string& service, std::size_t number);

// deployment.cpp: for a service that another one waits to complete.
void MakeJob(Conversion& all, ServiceDraft& service);

}  // namespace swarm::ctl::convert
