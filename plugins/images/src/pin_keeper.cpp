#include "pin_keeper.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "pin_rules.h"
#include "registry/reference.h"
#include "service/image_pins.h"
#include "service/image_renewal.h"

namespace swarm::image_sharing {

using services::kImagePins;

namespace {

// Limits a pin's node_digests, because each new entry rewrites the whole record. Nodes beyond this
// limit run whichever image the tag gives them.
constexpr std::size_t kMaxNodeDigests = 256;

// A node's own pull has moved the tag in its Docker Engine. Other services with that tag must not
// mistake this for a user's pull, which their next deployment would follow. A job of
// `compose pull` is a user's pull for the services of its stack.
Status NoteOwnPull(Transaction& tx, const std::string& node, const Task& task,
                   const std::string& id) {
  const std::string& image = task.spec->container().image();
  const model::Workload puller = model::Of(task);
  const bool is_of_user = puller.IsOneOff() && services::RenewalOf(puller);
  for (auto& record : kImagePins.List(tx)) {
    const auto service = is_of_user ? tx.Get<pb::Service>(record.key) : nullptr;
    const bool follows = service && model::Of(*service).deployed_stack() == puller.stack();
    bool changed = false;
    for (api::ImagePin& pin : *record.value.mutable_pins()) {
      const auto tagged = pin.mutable_tagged_ids()->find(node);
      if (pin.image() != image || tagged == pin.mutable_tagged_ids()->end()) continue;
      // An earlier pull for another stack may have noted this image already.
      if (follows && (tagged->second != id || pin.digest().empty())) continue;
      const std::string& noted = follows ? pin.digest() : id;
      changed |= std::exchange(tagged->second, noted) != noted;
    }
    if (changed) SWARM_RETURN_IF_ERROR(kImagePins.Put(tx, record.key, record.value));
  }
  return Status::Ok();
}

}  // namespace

// One node's PinImage request, with what the leader knows about the task's tag.
struct PinKeeper::Question {
  // Sets the pin's shared digest if a trusted digest is known, or else this node's own digest.
  // Returns the response for the node.
  api::PinImageResponse Settle(api::ImagePin* pin) const;
  // Returns the digest that a manager or the registry vouches for, or "".
  std::string TrustedDigest(const api::ImagePin& pin) const;
  // Whether the node offers an image that it has had for some time.
  bool OffersOldImage() const {
    return !request.digest().empty() && !request.runs() &&
           request.origin() == api::PinImageRequest::UNKNOWN;
  }
  // Whether the registry is asked if it has the offered image, instead of what the tag means.
  bool ChecksOffer() const { return !pulls && OffersOldImage(); }
  bool NodeHasImage(const std::string& digest) const {
    return digest == request.digest() || (known && known->digest() == digest && HasKnownId());
  }
  bool HasKnownId() const { return known && !request.id().empty() && known->id() == request.id(); }
  std::optional<api::ImagePins> PinsIn(const Reader& reader) const {
    const auto service = reader.Get<pb::Service>(task->service_id);
    return service ? std::optional(CurrentPins(reader, *service)) : std::nullopt;
  }

  std::string node;
  bool is_manager = false;
  api::PinImageRequest request;
  TaskPtr task;
  bool pulls = false;
  std::optional<api::Image> known = {};
  std::optional<std::string> registry_digest = {};  // absent until the registry has been asked
  UnaryReply reply;
};

std::string PinKeeper::Question::TrustedDigest(const api::ImagePin& pin) const {
  const bool is_loaded = known && known->loaded();
  const std::string confirmed = registry_digest.value_or("");
  // The service has asked for a pull, but the node has not pulled. It gets the digest instead.
  if (pulls && OffersOldImage() && !is_loaded && services::RenewalOf(model::Of(*task)) &&
      (!registry_digest || !confirmed.empty()))
    return confirmed;
  if (known) {
    const auto is_known = [this](const auto& entry) { return entry.second == known->digest(); };
    // The images of a Docker Engine, and those that tasks run already, come before a manager's
    // copy.
    const bool will_do = is_loaded || (!pulls && !request.has_engine() && !HasDigest(pin));
    if (NodeHasImage(known->digest()) || std::ranges::any_of(pin.node_digests(), is_known) ||
        (will_do && !request.runs()))
      return known->digest();
  }
  const bool is_pulled = request.origin() == api::PinImageRequest::PULLED;
  if (is_manager && request.runs() && request.origin() != api::PinImageRequest::NODE)
    return request.digest();
  // With containerd's image store, a built image has a digest too, which is its ID.
  if (is_manager && ChecksOffer() && request.digest() != request.id()) return request.digest();
  if (is_manager && is_pulled && confirmed.empty())
    return registry_digest || !request.has_other_digests() ? request.digest() : "";
  // If the digests differ, the tag has moved since the worker's pull, or the worker lies.
  return is_pulled || confirmed == request.digest() ? confirmed : "";
}

api::PinImageResponse PinKeeper::Question::Settle(api::ImagePin* pin) const {
  auto& own = *pin->mutable_node_digests();
  if (pin->digest().empty()) pin->set_digest(TrustedDigest(*pin));
  // A digest that only this node vouches for is pinned for this node alone.
  if (!request.digest().empty() && !own.contains(node) && !NodeHasImage(pin->digest()) &&
      (pin->digest().empty() || request.runs()) && own.size() < kMaxNodeDigests) {
    own[node] = request.digest();
  }
  const std::string& digest = own.contains(node) ? own.at(node) : pin->digest();
  if (HasDigest(*pin) && !request.tagged_id().empty() && pin->tagged_ids().size() < kMaxNodeDigests)
    pin->mutable_tagged_ids()->try_emplace(node, request.tagged_id());
  api::PinImageResponse response;
  response.set_prefers_own(!pulls);
  response.set_never_pulls(!model::Of(*task).Value(option::kPull));
  if (digest.empty() || (!request.digest().empty() && NodeHasImage(digest))) return response;
  response.set_digest(digest);
  response.set_is_loaded_tag(known && known->loaded() && known->digest() == digest);
  response.set_service(task->service_annotations->name());
  return response;
}

PinKeeper::PinKeeper(ComponentContext& context, Parts parts)
    : context_(context),
      parts_(std::move(parts)),
      reconciler_(context, {.name = "image-pins"},
                  [this](const std::string& service_id, kit::Reconciler::Done done) {
                    Reconcile(service_id, std::move(done));
                  }) {}

void PinKeeper::Begin(const Reader& reader) { reconciler_.EnqueueAll(kImagePins.Keys(reader)); }

void PinKeeper::OnService(const Event& event) {
  const auto& service = *event.As<pb::Service>();
  const auto* before = event.OldAs<pb::Service>();
  const bool has_same_scope =
      event.change == Change::kUpdate && before != nullptr &&
      services::SameScope(services::PinScopeOf(*before), services::PinScopeOf(service));
  if (!has_same_scope) reconciler_.Enqueue(service.id());
}

// Stores the service's current pins. Tasks need not wait for this, because each Pin request calls
// CurrentPins too. The pins are stored anyway, because the result of CurrentPins depends on
// temporary facts, such as a rollback being the stack's newest release.
void PinKeeper::Reconcile(const std::string& service_id, kit::Reconciler::Done done) {
  const ViewPtr view = context_.Read();
  if (!kImagePins.Has(*view, service_id)) {
    const auto service = view->Get<pb::Service>(service_id);
    if (!service || !HasDigest(CurrentPins(*view, *service).pins(0))) return done({});
  }
  context_.Update(
      [service_id](Transaction& tx) {
        const auto service = tx.Get<pb::Service>(service_id);
        if (!service) return kImagePins.Remove(tx, service_id);
        const Status status = kImagePins.Put(tx, service_id, CurrentPins(tx, *service));
        return status.code() == Code::kDataLoss ? Status::Ok() : status;
      },
      std::move(done));
}

void PinKeeper::Pin(const std::string& node, bool is_manager, const api::PinImageRequest& request,
                    UnaryReply reply) {
  for (const std::string& digest : {request.digest(), request.id(), request.tagged_id()}) {
    if (!digest.empty() && !registry::IsDigest(digest))
      return reply(Status(Code::kInvalidArgument, "an image must be named by its SHA-256 digest"));
  }
  const ViewPtr view = context_.Read();
  const TaskPtr task = view->GetTask(request.task_id());
  if (!task || task->node_id != node || !registry::IsMovableTag(task->spec->container().image()))
    return reply(Payload::Of(api::PinImageResponse()));
  const auto question = std::make_shared<Question>(Question{.node = node,
                                                            .is_manager = is_manager,
                                                            .request = request,
                                                            .task = task,
                                                            .reply = std::move(reply)});
  const auto name = images::FullName(task->spec->container().image());
  if (const api::Image* known = name.ok() ? parts_.known(*name) : nullptr) question->known = *known;

  std::optional<api::ImagePins> pins = question->PinsIn(*view);
  if (!pins) return question->reply(Payload::Of(api::PinImageResponse()));
  const auto service = view->Get<pb::Service>(task->service_id);
  question->pulls = PullsTag(model::Of(*task), *service);
  const api::ImagePin& pin = PinOf(*task, &*pins);
  const bool is_undecided = pin.digest().empty() && !pin.node_digests().contains(node) &&
                            question->TrustedDigest(pin).empty();
  const bool may_be_in_registry =
      !request.digest().empty() && request.origin() != api::PinImageRequest::NODE;
  if (is_undecided && may_be_in_registry) return AskRegistry(question);
  Decide(question);
}

void PinKeeper::AskRegistry(const QuestionPtr& question) {
  pb::ContainerSpec container = question->task->spec->container();
  if (question->ChecksOffer())
    container.set_image(registry::WithDigest(container.image(), question->request.digest()));
  const std::string key = question->task->service_id + " " + container.image();
  std::vector<QuestionPtr>& waiting = verifying_[key];
  waiting.push_back(question);
  if (waiting.size() > 1) return;
  parts_.ask_registry(container, [this, key](const std::string& digest) {
    const auto answered = verifying_.extract(key);
    for (const QuestionPtr& one : answered.mapped()) {
      one->registry_digest = digest;
      Decide(one);
    }
  });
}

void PinKeeper::Decide(const QuestionPtr& question) {
  const auto response = std::make_shared<api::PinImageResponse>();
  // Returns the changed record if the answer requires a change, and otherwise nothing.
  const auto settle = [question, response](const Reader& reader) {
    std::optional<api::ImagePins> pins = question->PinsIn(reader);
    if (!pins) return pins;
    api::ImagePin& pin = PinOf(*question->task, &*pins);
    const api::ImagePin before = pin;
    *response = question->Settle(&pin);
    // A first pin that was taken from another service must be stored too, or it would change with
    // that service.
    const bool is_unstored = HasDigest(pin) && !kImagePins.Has(reader, question->task->service_id);
    if (google::protobuf::util::MessageDifferencer::Equals(before, pin) && !is_unstored)
      pins.reset();
    return pins;
  };
  const bool has_moved_tag = !question->request.tagged_id().empty() &&
                             question->request.origin() == api::PinImageRequest::PULLED;
  if (!has_moved_tag && !settle(*context_.Read()))
    return question->reply(Payload::Of(std::move(*response)));
  context_.Update(
      [settle, question, has_moved_tag](Transaction& tx) {
        const Task& task = *question->task;
        if (const std::optional<api::ImagePins> changed = settle(tx))
          SWARM_RETURN_IF_ERROR(kImagePins.Put(tx, task.service_id, *changed));
        if (!has_moved_tag) return Status::Ok();
        return NoteOwnPull(tx, question->node, task, question->request.tagged_id());
      },
      [this, question, response](const Status& status) {
        // An unreadable record is reported as a problem, and must not keep tasks from starting.
        if (!status.ok() && status.code() != Code::kDataLoss) return question->reply(status);
        const std::string& digest = response->digest();
        context_.logger().Info("a service keeps the image of its tag",
                               {{"service", question->task->service_annotations->name()},
                                {"digest", digest.empty() ? question->request.digest() : digest}});
        question->reply(Payload::Of(std::move(*response)));
      });
}

std::string SharedDigestOf(const Reader& reader, const Task& task) {
  const auto service = reader.Get<pb::Service>(task.service_id);
  if (!service) return "";
  api::ImagePins pins = CurrentPins(reader, *service);
  return PinOf(task, &pins).digest();
}

Status FollowExtendedTag(Transaction& tx, const api::Image& before, const api::Image& after) {
  for (auto& record : kImagePins.List(tx)) {
    bool changed = false;
    for (api::ImagePin& pin : *record.value.mutable_pins()) {
      const auto name = images::FullName(pin.image());
      if (pin.digest() != before.digest() || !name.ok() || *name != after.name()) continue;
      pin.set_digest(after.digest());
      changed = true;
    }
    if (changed) SWARM_RETURN_IF_ERROR(kImagePins.Put(tx, record.key, record.value));
  }
  return Status::Ok();
}

}  // namespace swarm::image_sharing
