// The list of engines as a manager sees it, over its own control API.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "hosts.h"
#include "labels.h"
#include "ledger.h"
#include "swarm/log.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"

namespace swarm::engine_pool {

class Records final : public Ledger {
 public:
  struct Parts {
    std::shared_ptr<Loop> loop;
    std::shared_ptr<Channel> manager;
    Logger logger;
    std::string node_id;  // this manager's
    Options options;
    std::unique_ptr<Random> random;
  };
  Records(Parts parts, Changed changed);

  void Begin() override;
  void Offer(const Lists& lists, bool complete) override;
  void Claim(const std::string& address) override;
  void Set(const std::string& address, const Labels& labels) override;
  void RemoveNode(const std::string& node_id) override;
  bool IsLost(const std::string& host) const override { return hosts_.IsLost(host); }
  void GetAccess(const std::string& address, const std::string& claim,
                 Answer<Access> done) override;
  void Admit(const Applicant& applicant, Answer<Admission> done) override;
  // It keeps its engines: a manager that is only restarted goes on with them.
  void End(Function<void()> done) override { done(); }

 private:
  template <class Response, class Request>
  void Call(const char* method, Request request, std::function<void(Status)> done);
  void Watch();
  void Read();
  void ListSoon(Duration delay);
  void List();
  void OnList();
  void Add(const std::string& address, const Labels& labels);
  void Remove(const std::string& address);
  std::string SourceLabel(const std::string& source) const;

  const Parts parts_;
  const Changed changed_;
  Hosts hosts_;
  std::shared_ptr<ClientStream> watch_;
  std::unique_ptr<Timer> watch_again_;
  std::unique_ptr<Timer> list_again_;
  // By address: tried again, without a leader.
  std::map<std::string, std::unique_ptr<Timer>> adding_;
  Lists lists_;
  All all_;
  bool listed_ = false;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace swarm::engine_pool
