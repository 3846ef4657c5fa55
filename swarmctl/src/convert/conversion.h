// The parts of ToStack, each in a file of its own.
#pragma once

#include <list>
#include <map>
#include <string>

#include "convert/fields.h"
#include "convert/stack.h"
#include "model/option.h"

namespace swarm::ctl::convert {

// The state that all parts of the conversion share.
struct Conversion {
  const compose::Project& project;
  const compose::Sources& sources;
  Stack stack{};
  // The definitions, indexed by key, because a lookup in the tree's maps is a linear search.
  std::map<std::string, Fields> networks{};
  std::map<std::string, Fields> secrets{};
  std::list<config::Node> steps{};  // the `pre_start` steps with what they inherit
  std::size_t ports = 0;            // the number of ports of all services so far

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
  option::Labels* labels() { return out.spec.mutable_annotations()->mutable_labels(); }
};

using Drafts = std::map<std::string, ServiceDraft>;

// Engines refuse aliases on their predefined networks.
inline bool TakesAliases(const std::string& network) {
  return network != "host" && network != "bridge" && network != "none";
}

// mistakes.cpp: fails if keys contradict each other.
Status CheckForMistakes(const Fields& root);

// objects.cpp: the top-level keys besides `services`.
// Adds all volumes, secrets and configs to the stack. Secrets and configs get no content yet.
void DeclareObjects(Conversion& all);
// Reads the contents of secrets and configs. Call it after converting the services, which clear
// `skipped` on those that they use.
Status ReadContents(Conversion& all);
// Returns the value of the variable that a secret or config names under `environment`.
Result<std::string> VariableOf(const Conversion& all, const Fields& definition);
StackNetwork ToNetwork(const std::string& stack, const std::string& key, const Fields& definition);
// Reports the networks in use whose names had dots replaced. Fails if two names now collide.
Status CheckNetworkNames(Conversion& all);

// stack.cpp: calls the functions below, for a service or a `pre_start` step.
Status ConvertService(Conversion& all, ServiceDraft& service);
// Each of these functions sets one group of the service's fields.
Status ConvertContainer(Conversion& all, ServiceDraft& service);
Status ConvertHooks(Conversion& all, ServiceDraft& service);
Status ConvertDeployment(Conversion& all, ServiceDraft& service);
Status ConvertNetworking(Conversion& all, ServiceDraft& service);
Status ConvertMounts(Conversion& all, ServiceDraft& service);
Status ConvertPrivileges(Conversion& all, ServiceDraft& service);
Status ConvertBuild(Conversion& all, ServiceDraft& service);
Status ConvertContainerKeys(Conversion& all, ServiceDraft& service);

// container_keys.cpp: sets a member of option::kContainerKey, or fails at the place of `given`.
Status SetContainerKey(ServiceDraft& service, const Fields& given, const std::string& member,
                       const std::string& value);

// container.cpp: appends the words of a command, which may be a list or a text.
Status AppendWords(Conversion& all, const Fields& command,
                   google::protobuf::RepeatedPtrField<std::string>* out);
// Escapes braces that are not a valid template, because they are meant for the application. A text
// that mentions .Service, .Node or .Task stays a template, so that a mistake in it is reported.
std::string WithLiteralBraces(const std::string& value);

// volumes_from.cpp: call it when the services and their steps have their mounts.
Status ConvertVolumesFrom(Conversion& all, Drafts& drafts);

// aliases.cpp: call it when all services have their networks and their `depends_on`.
Status ConvertAliases(Conversion& all, Drafts& drafts);

// pre_start.cpp: each step becomes a job. Call it when the services are complete.
Status ConvertPreStart(Conversion& all, Drafts& drafts);
// Returns the service key of the job for a `pre_start` step. `number` begins at 1.
std::string KeyOfPreStartStep(const std::string& service, std::size_t number);

// namespaces.cpp: whether the value of `network_mode`, `pid` or `ipc` is service:… or container:….
bool NamesOtherService(const Fields& given);
// Converts these values. Call it when the services and their steps are complete.
Status ConvertNamespaces(Drafts& drafts);

// deployment.cpp: turns a service into a job, because another service waits for it to complete.
void MakeJob(Conversion& all, ServiceDraft& service);

}  // namespace swarm::ctl::convert
