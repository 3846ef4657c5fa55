#include "storage_server.h"

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <chrono>
#include <vector>

namespace swarm::csi {
namespace {

std::string TextOf(const grpc::ByteBuffer& buffer) {
  std::vector<grpc::Slice> slices;
  std::string out;
  if (!buffer.Dump(&slices).ok()) return out;
  for (const grpc::Slice& slice : slices) {
    out.append(reinterpret_cast<const char*>(slice.begin()), slice.size());
  }
  return out;
}

class Service final : public grpc::CallbackGenericService {
 public:
  Service(FakeStorage& storage, std::string node) : storage_(storage), node_(std::move(node)) {}

  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override {
    return new Call(*this, context->method());
  }

 private:
  // Deletes itself in OnDone, as gRPC's callback API requires.
  class Call final : public grpc::ServerGenericBidiReactor {
   public:
    Call(Service& service, std::string method) : service_(service), method_(std::move(method)) {
      StartRead(&request_);
    }
    void OnReadDone(bool ok) override {
      if (!ok) return Finish({grpc::StatusCode::INVALID_ARGUMENT, "there is no request"});
      const auto answer = service_.storage_.Answer(service_.node_, method_, TextOf(request_));
      if (!answer.ok()) {
        return Finish(
            {static_cast<grpc::StatusCode>(answer.status().code()), answer.status().message()});
      }
      const grpc::Slice slice(*answer);
      response_ = grpc::ByteBuffer(&slice, 1);
      StartWriteAndFinish(&response_, {}, grpc::Status::OK);
    }
    void OnDone() override { delete this; }

   private:
    Service& service_;
    const std::string method_;
    grpc::ByteBuffer request_;
    grpc::ByteBuffer response_;
  };

  FakeStorage& storage_;
  const std::string node_;
};

}  // namespace

struct StorageServer::Impl {
  Impl(FakeStorage& storage, const std::string& node) : service(storage, node) {}
  Service service;
  std::unique_ptr<grpc::Server> server;
};

StorageServer::StorageServer(FakeStorage& storage, const std::string& node,
                             const std::string& socket)
    : impl_(std::make_unique<Impl>(storage, node)) {
  grpc::ServerBuilder builder;
  builder.AddListeningPort("unix:" + socket, grpc::InsecureServerCredentials());
  builder.RegisterCallbackGenericService(&impl_->service);
  impl_->server = builder.BuildAndStart();
  SWARM_CHECK(impl_->server != nullptr, "the plugin's socket can be served");
}

StorageServer::~StorageServer() {
  impl_->server->Shutdown(std::chrono::system_clock::now() + std::chrono::seconds(1));
  impl_->server->Wait();
}

}  // namespace swarm::csi
