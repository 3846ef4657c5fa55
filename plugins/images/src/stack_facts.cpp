#include "stack_facts.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/service.h"
#include "pin_rules.h"
#include "registry/reference.h"

namespace swarm::image_sharing {
namespace {

constexpr Duration kFactsTimeout = std::chrono::seconds(8);
// A project that ran under Compose has one machine, so a large cluster need not be searched.
constexpr std::size_t kMostEnginesAsked = 32;
constexpr int kMostNamesAsked = 2000;
constexpr std::size_t kMostEngineReportBytes = 100'000;

struct FactGathering {
  api::StackImageFacts& facts() { return *response.mutable_of_stack(); }
  void EndOne() {
    if (--open == 0) Reply();
  }
  void Reply() {
    if (!reply) return;
    facts().mutable_unanswered()->Assign(unanswered.begin(), unanswered.end());
    std::exchange(reply, nullptr)(Payload::Of(api::ListImagesResponse(response)));
  }

  api::ListImagesResponse response;
  UnaryReply reply;
  std::size_t open = 1;
  std::set<std::string> unanswered = {};
  std::unique_ptr<Timer> timeout = nullptr;
};

// Returns the nodes whose engines are asked: first those that run the stack, then the managers.
std::vector<std::string> EnginesToAsk(const Directory& directory,
                                      const api::StackImageFacts& facts) {
  std::set<std::string> in_use;
  for (const auto& [name, service] : facts.services()) {
    for (const auto& [node, id] : service.pin().tagged_ids()) in_use.insert(node);
  }
  std::vector<std::string> nodes = directory.Nodes();
  std::erase_if(nodes, [&](const std::string& node) { return !directory.HasEngine(node); });
  std::ranges::stable_sort(nodes, {}, [&](const std::string& node) {
    return std::pair(!in_use.contains(node), !directory.managers().contains(node));
  });
  nodes.resize(std::min(nodes.size(), kMostEnginesAsked));
  return nodes;
}

}  // namespace

void ReplyWithStackFacts(const FactSources& sources, const api::ListImagesRequest& request,
                         api::ListImagesResponse response, UnaryReply reply) {
  if (request.names_size() > kMostNamesAsked)
    return reply(Status(Code::kInvalidArgument, "at most 2,000 images can be looked for"));
  const ViewPtr view = sources.context.Read();
  const auto services = view->Find<pb::Service>(By::NamePrefix(request.stack() + "_"));
  if (!services.ok()) return reply(services.status());
  const auto all = std::make_shared<FactGathering>(std::move(response), std::move(reply));
  all->facts().set_stack(request.stack());
  for (const auto& service : *services) {
    const model::Service meaning = model::Of(*service);
    // The job of `compose pull` stands in for a service that may not be deployed.
    const bool is_asked = std::ranges::contains(request.look_up(), meaning.name());
    if ((is_asked ? meaning.stack() : meaning.deployed_stack()) != request.stack()) continue;
    api::StackImageFacts::Service& out = (*all->facts().mutable_services())[meaning.name()];
    out.set_has_data(sources.data.HasData(service->spec(), *view));
    if (!registry::IsMovableTag(meaning.container().image())) continue;
    *out.mutable_pin() = PinOfNextTask(*view, *service);
    if (!is_asked) continue;
    ++all->open;
    sources.lookup.Ask(meaning.container(), [all, name = meaning.name()](std::string digest) {
      (*all->facts().mutable_services())[name].set_registry_digest(std::move(digest));
      all->EndOne();
    });
  }
  api::ImageOrder order;
  *order.mutable_ask_engine() = request;
  const bool asks_engines = !request.names().empty() || !request.networks().empty();
  for (const std::string& node :
       asks_engines ? EnginesToAsk(sources.directory, all->facts()) : std::vector<std::string>()) {
    ++all->open;
    std::string hostname = NameOfNode(node, *view);
    all->unanswered.insert(hostname);
    sources.directory.Send(node, order, [all, node, hostname](const auto& answer) {
      if (answer.ok() && (*answer)->engine().ByteSizeLong() <= kMostEngineReportBytes) {
        (*all->facts().add_engines() = (*answer)->engine()).set_node_id(node);
        all->unanswered.erase(hostname);
      }
      all->EndOne();
    });
  }
  all->timeout = sources.context.loop().After(kFactsTimeout, [raw = all.get()] { raw->Reply(); });
  all->EndOne();
}

}  // namespace swarm::image_sharing
