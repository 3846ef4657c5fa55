#include "directory.h"

#include <algorithm>
#include <chrono>

namespace swarm::image_sharing {
namespace {

// The limit for a node's unsent orders, and separately for its unanswered orders.
constexpr std::size_t kMaxOpenOrders = 4096;
constexpr Duration kRemovalTimeout = std::chrono::seconds(25);
constexpr Duration kPrefetchTimeout = std::chrono::minutes(10);

}  // namespace

bool IsManager(const CallContext& call, const Reader& reader) {
  const auto& roles = call.caller()->roles;
  const auto node = reader.Get<pb::Node>(call.caller()->node_id);
  return node && node->role() == pb::MANAGER && std::ranges::contains(roles, "swarm-manager");
}

std::string NameOfNode(const std::string& node, const Reader& reader) {
  const auto found = reader.Get<pb::Node>(node);
  return found && !found->description().hostname().empty() ? found->description().hostname() : node;
}

Directory::~Directory() {
  for (auto& [node, session] : sessions_) {
    session.stream->Finish({Code::kUnavailable, "this manager is no longer the leader"});
  }
}

void Directory::Open(ServerStreamPtr stream) {
  const std::string node = stream->context()->caller()->node_id;
  const ViewPtr view = context_.Read();
  if (!view->Get<pb::Node>(node)) {
    return stream->Finish({Code::kUnavailable, "node " + node + " is not in the cluster"});
  }
  Close(node, {Code::kAborted, "the node has opened another session"});
  if (IsManager(*stream->context(), *view)) managers_.insert(node);
  const auto made = sessions_.emplace(node, Session{std::move(stream), ++last_id_}).first;
  ReadNext(node, made->second);
  Send(node, {});
}

Directory::Session* Directory::Current(const std::string& node, std::uint64_t id) {
  const auto found = sessions_.find(node);
  return found != sessions_.end() && found->second.id == id ? &found->second : nullptr;
}

void Directory::ReadNext(const std::string& node, const Session& session) {
  session.stream->Read(
      context_.Bind([this, node, id = session.id](const std::optional<Payload>& message) {
        Session* open = Current(node, id);
        if (open == nullptr) return;
        if (!message) return Close(node, {Code::kCancelled, "the node has ended its session"});
        const Status taken = OnReport(node, *open, *message);
        // A callback may have closed the session.
        open = Current(node, id);
        if (open == nullptr) return;
        taken.ok() ? ReadNext(node, *open) : Close(node, taken);
      }));
}

Status Directory::OnReport(const std::string& node, Session& session, const Payload& message) {
  SWARM_ASSIGN_OR_RETURN(const auto report, message.As<api::ImageReport>());
  if (report->has_inventory()) {
    std::vector<api::Image> images;
    for (const api::Image& image : report->inventory().images()) {
      if (std::ssize(images) < kMaxImages && IsWellFormed(image)) images.push_back(image);
    }
    SetImages(node, session, std::move(images));
    session.has_engine = report->inventory().has_engine();
    on_inventory_(node, !std::exchange(session.reported, true));
    return Status::Ok();
  }
  const Reply& reply = report->reply();
  if (reply.data().size() > kChunkBytes) {
    return {Code::kInvalidArgument, "a piece of a blob is too large"};
  }
  auto waiting = session.waiting.extract(reply.order());
  if (!waiting) return Status::Ok();
  session.last_reply = context_.SteadyNow();
  if (reply.code() == 0) {
    waiting.mapped().done(std::shared_ptr<const Reply>(report, &reply));
  } else {
    constexpr std::size_t kMaxErrorBytes = 500;
    const bool missing = reply.code() == static_cast<std::uint32_t>(Code::kNotFound);
    waiting.mapped().done(Status(missing ? Code::kNotFound : Code::kUnknown,
                                 reply.error().substr(0, kMaxErrorBytes)));
  }
  return Status::Ok();
}

void Directory::SetImages(const std::string& node, Session& session,
                          std::vector<api::Image> images) {
  for (const api::Image& image : session.images) {
    for (const std::string* key : {&image.name(), &image.digest(), &image.manifest()}) {
      const auto found = holders_.find(*key);
      if (found == holders_.end()) continue;
      found->second.erase(node);
      if (found->second.empty()) holders_.erase(found);
    }
  }
  session.images = std::move(images);
  for (const api::Image& image : session.images) {
    for (const std::string* key : {&image.name(), &image.digest(), &image.manifest()}) {
      if (!key->empty()) holders_[*key].insert(node);
    }
  }
}

void Directory::Send(const std::string& node, api::ImageOrder order, ReplyDone done) {
  const auto found = sessions_.find(node);
  if (found == sessions_.end() ||
      std::max(found->second.unsent, found->second.waiting.size()) >= kMaxOpenOrders) {
    if (done) done(Status(Code::kUnavailable, "it is not connected, or does not accept requests"));
    return;
  }
  Session& session = found->second;
  if (done) {
    order.set_id(++last_id_);
    session.waiting.emplace(order.id(),
                            Waiting{std::move(done), context_.SteadyNow(), order.has_read(),
                                    order.has_prefetch() ? kPrefetchTimeout : kRemovalTimeout});
  }
  ++session.unsent;
  session.stream->Send(Payload::Of(std::move(order)),
                       context_.Bind([this, node, id = session.id](bool) {
                         if (Session* open = Current(node, id)) --open->unsent;
                       }));
}

void Directory::Tick() {
  for (const std::string& node : Nodes()) {
    Expire(node);
    Send(node, {});
  }
}

void Directory::Expire(const std::string& node) {
  const auto found = sessions_.find(node);
  if (found == sessions_.end()) return;
  Session& session = found->second;
  const SteadyTime now = context_.SteadyNow();
  const Status silent(Code::kUnavailable, "it does not answer");
  // Pieces queue up behind each other on a slow link, so any reply counts as progress.
  const bool stalled = std::ranges::any_of(session.waiting, [&](const auto& entry) {
    return entry.second.is_read &&
           now - std::max(entry.second.sent, session.last_reply) >= kSessionTimeout;
  });
  if (stalled) return Close(node, silent);
  std::vector<ReplyDone> late;
  for (auto it = session.waiting.begin(); it != session.waiting.end();) {
    const bool expired = !it->second.is_read && now - it->second.sent >= it->second.timeout;
    if (expired) late.push_back(std::move(it->second.done));
    it = expired ? session.waiting.erase(it) : std::next(it);
  }
  for (ReplyDone& done : late) done(silent);
}

void Directory::Review(const std::string& node) {
  const auto session = sessions_.find(node);
  if (session == sessions_.end()) return;
  const ViewPtr view = context_.Read();
  const auto stored = view->Get<pb::Node>(node);
  if (!stored || stored->status().state() == pb::NodeStatus::DOWN ||
      IsManager(*session->second.stream->context(), *view) != managers_.contains(node)) {
    Close(node, {Code::kUnavailable, "it is down, or has changed its role"});
  }
}

void Directory::Close(const std::string& node, const Status& why) {
  auto closed = sessions_.extract(node);
  if (!closed) return;
  Session& session = closed.mapped();
  managers_.erase(closed.key());
  SetImages(closed.key(), session, {});
  session.stream->Finish(why);
  for (auto& [order, waiting] : session.waiting) {
    waiting.done(Status(Code::kUnavailable, why.message()));
  }
}

std::vector<std::string> Directory::Nodes() const {
  std::vector<std::string> out;
  out.reserve(sessions_.size());
  for (const auto& [node, session] : sessions_) out.push_back(node);
  return out;
}

const NodeIds& Directory::Holders(std::string_view key) const {
  static const NodeIds none;
  const auto found = holders_.find(key);
  return found == holders_.end() ? none : found->second;
}

const std::vector<api::Image>& Directory::ImagesOf(const std::string& node) const {
  static const std::vector<api::Image> none;
  const auto found = sessions_.find(node);
  return found == sessions_.end() ? none : found->second.images;
}

bool Directory::HasEngine(const std::string& node) const {
  const auto found = sessions_.find(node);
  return found != sessions_.end() && found->second.has_engine;
}

bool Directory::HasReported(const std::string& node) const {
  const auto found = sessions_.find(node);
  return found != sessions_.end() && found->second.reported;
}

const api::Image* Directory::Find(const std::string& node, std::string_view name) const {
  for (const api::Image& image : ImagesOf(node)) {
    if (NameMatches(name, image)) return &image;
  }
  return nullptr;
}

}  // namespace swarm::image_sharing
