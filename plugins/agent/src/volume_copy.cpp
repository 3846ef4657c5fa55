#include "volume_copy.h"

#include <memory>
#include <utility>

namespace swarm::agent {
namespace {

Async<Result<StreamChunk>> NextChunkOf(TaskStream& stream) {
  const Future<Result<StreamChunk>> chunk;
  stream.Read(chunk.Callback());
  co_return co_await chunk;
}

Async<Status> EndOfImport(TaskStream& import) {
  for (;;) {
    SWARM_CO_ASSIGN_OR_RETURN(const StreamChunk chunk, co_await NextChunkOf(import));
    if (chunk.end) co_return {};
  }
}

}  // namespace

Async<Status> CopyVolume(volumes::VolumeStore& store, std::string from, volumes::NodeVolume to) {
  const Future<Result<std::unique_ptr<TaskStream>>> exported;
  store.ExportVolume(std::move(from), exported.Callback());
  SWARM_CO_ASSIGN_OR_RETURN(const auto source, co_await exported);
  const Future<Result<std::unique_ptr<TaskStream>>> imported;
  store.ImportVolume(std::move(to), imported.Callback());
  SWARM_CO_ASSIGN_OR_RETURN(const auto sink, co_await imported);
  for (;;) {
    SWARM_CO_ASSIGN_OR_RETURN(StreamChunk chunk, co_await NextChunkOf(*source));
    if (chunk.end) break;
    const Future<Status> written;
    sink->Write(std::move(chunk.data), written.Callback());
    if (const Status refused = co_await written; !refused.ok()) {
      // Only a read says why.
      SWARM_CO_RETURN_IF_ERROR(co_await EndOfImport(*sink));
      co_return refused;
    }
  }
  sink->CloseWrite();
  co_return co_await EndOfImport(*sink);
}

}  // namespace swarm::agent
