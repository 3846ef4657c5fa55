#include "record_service.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "swarm/bind.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/audit.calls.h"

namespace swarm::audit {
namespace {

constexpr std::uint32_t kDefaultLimit = 100;
constexpr std::uint32_t kHighestLimit = 10'000;
constexpr int kMostPatterns = 1000;
constexpr std::size_t kMostOpenSearches = 64;
constexpr Duration kManagerTimeout = std::chrono::seconds(10);

}  // namespace

void RecordService::List(api::ListRecordsRequest request, bool ask_others, UnaryReply reply) {
  if (request.limit() > kHighestLimit || request.visible_stacks_size() > kMostPatterns) {
    return reply(
        Status(Code::kInvalidArgument,
               "a search of the audit log returns at most 10000 records, and accepts at most 1000 "
               "stack patterns; ask for fewer, or read the files on the managers"));
  }
  if (searches_.size() >= kMostOpenSearches) {
    return reply(Status(Code::kResourceExhausted,
                        "too many searches of the audit log are under way; try again later"));
  }
  if (request.limit() == 0) request.set_limit(kDefaultLimit);
  const std::uint64_t id = ++last_id_;
  searches_[id].request = request;
  searches_[id].needs_copies = ask_others;
  searches_[id].reply = std::move(reply);
  for (const Member& member : ask_others ? manager_.Members() : std::vector<Member>()) {
    if (!member.self) AskManager(id, member, request);
  }
  log_.Search(
      std::move(request),
      Bind(loop_, weak_from_this(), [this, id](Result<std::vector<api::AuditRecord>> found) {
        Search& search = searches_.at(id);
        search.own_error = found.status();
        if (found.ok()) std::ranges::move(*found, std::back_inserter(search.records));
        OnSourceAnswered(id);
      }));
}

void RecordService::AskManager(std::uint64_t id, const Member& member,
                               const api::ListRecordsRequest& request) {
  Search& search = searches_.at(id);
  DialOptions dial;
  dial.server_name = "swarm-manager";
  const auto channel = network_.Dial(member.address, std::move(dial));
  if (!channel.ok()) return AddUnread(search, member.node_id, channel.status());
  search.channels.push_back(*channel);
  ++search.awaited;
  CallOptions options;
  options.timeout = kManagerTimeout;
  CallUnary(**channel, api::AuditPeers::kReadRecords, std::move(options), request,
            Bind(loop_, weak_from_this(),
                 [this, id, node_id = member.node_id](
                     const Result<std::shared_ptr<const api::ListRecordsResponse>>& answer) {
                   Search& waiting = searches_.at(id);
                   if (answer.ok()) {
                     waiting.answered.insert(node_id);
                     const auto& records = (*answer)->records();
                     waiting.records.insert(waiting.records.end(), records.rbegin(),
                                            records.rend());
                   } else {
                     AddUnread(waiting, node_id, answer.status());
                   }
                   OnSourceAnswered(id);
                 }));
}

void RecordService::AddUnread(Search& search, const std::string& node_id, const Status& why) const {
  api::UnreadManager* unread = search.response.add_unread();
  unread->set_node_id(node_id);
  const ViewPtr view = manager_.Read();
  if (const auto node = view ? view->Get<pb::Node>(node_id) : nullptr) {
    unread->set_hostname(node->description().hostname());
  }
  if (why.code() == Code::kUnimplemented) {
    unread->set_reason(
        "it keeps no audit log: it is a Docker Engine, or it lacks the plugin audit");
  } else if (why.code() == Code::kUnavailable || why.code() == Code::kDeadlineExceeded) {
    unread->set_reason("it does not answer");
  } else {
    unread->set_reason(why.message());
  }
}

void RecordService::SearchCopies(std::uint64_t id) {
  Search& search = searches_.at(id);
  ++search.awaited;
  const auto add = [this, id, &search](Result<RecordCopies::Found> found) {
    if (!found.ok()) AddUnread(search, /*node_id=*/"", found.status());
    if (!found.ok() || found->empty()) return OnSourceAnswered(id);
    for (api::UnreadManager& unread : *search.response.mutable_unread())
      unread.set_copied(found->contains(unread.node_id()));
    // Drop duplicates: a machine that rejoins has a new ID, but still has its former records.
    std::set<std::string> seen;
    for (const api::AuditRecord& record : search.records) seen.insert(record.SerializeAsString());
    for (auto& [node_id, records] : *found) {
      for (api::AuditRecord& record : records) {
        if (seen.insert(record.SerializeAsString()).second)
          search.records.push_back(std::move(record));
      }
    }
    OnSourceAnswered(id);
  };
  copies_.Search(search.request, search.answered, Bind(loop_, weak_from_this(), add));
}

void RecordService::OnSourceAnswered(std::uint64_t id) {
  if (--searches_.at(id).awaited > 0) return;
  if (std::exchange(searches_.at(id).needs_copies, false)) return SearchCopies(id);
  Search search = std::move(searches_.extract(id).mapped());
  if (!search.own_error.ok()) return search.reply(search.own_error);
  std::ranges::stable_sort(search.records, std::greater(), [](const api::AuditRecord& record) {
    return std::pair(record.time().seconds(), record.time().nanos());
  });
  for (std::size_t i = std::min<std::size_t>(search.records.size(), search.request.limit()); i > 0;
       --i) {
    *search.response.add_records() = std::move(search.records[i - 1]);
  }
  search.reply(Payload::Of(std::move(search.response)));
}

}  // namespace swarm::audit
