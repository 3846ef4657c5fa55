// Calls the VolumeStore of an executor on real threads, and waits for its answers.
#pragma once

#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "swarm/executor.h"
#include "volumes/store.h"

namespace swarm::volumes {

class VolumeClient {
 public:
  using Stream = std::unique_ptr<TaskStream>;

  explicit VolumeClient(Executor& executor) : store_(dynamic_cast<VolumeStore&>(executor)) {}

  static NodeVolume Named(const std::string& name) {
    NodeVolume volume;
    volume.set_name(name);
    return volume;
  }

  std::map<std::string, NodeVolume> List() {
    const auto all =
        Await<Result<std::vector<NodeVolume>>>(&VolumeStore::ListVolumes, store_, true);
    std::map<std::string, NodeVolume> out;
    for (const NodeVolume& volume : *all) out[volume.name()] = volume;
    return out;
  }
  Result<NodeVolume> Measure(const std::string& name) {
    return Await<Result<NodeVolume>>(&VolumeStore::InspectVolume, store_, name, true);
  }
  FolderProbe Probe(const std::string& path) {
    return Await<std::vector<FolderProbe>>(&VolumeStore::ProbeFolders, store_, std::vector{path})
        .at(0);
  }
  Status Create(const NodeVolume& volume) {
    return Await<Status>(&VolumeStore::CreateVolume, store_, volume);
  }
  Status Remove(const std::string& name) {
    return Await<Status>(&VolumeStore::RemoveVolume, store_, name);
  }
  Result<std::string> Export(const std::string& name) {
    SWARM_ASSIGN_OR_RETURN(const Stream stream,
                           Await<Result<Stream>>(&VolumeStore::ExportVolume, store_, name));
    return ReadAll(*stream);
  }
  // Writes the archive, but does not end the input.
  Result<Stream> BeginImport(const NodeVolume& volume, const std::string& archive) {
    SWARM_ASSIGN_OR_RETURN(Stream stream,
                           Await<Result<Stream>>(&VolumeStore::ImportVolume, store_, volume));
    for (std::size_t at = 0; at < archive.size(); at += StreamChunk::kMaxBytes) {
      (void)Await<Status>(&TaskStream::Write, *stream, archive.substr(at, StreamChunk::kMaxBytes));
    }
    return stream;
  }
  Status Import(const std::string& name, const std::string& archive) {
    SWARM_ASSIGN_OR_RETURN(const Stream stream, BeginImport(Named(name), archive));
    return EndImport(*stream);
  }
  static Status EndImport(TaskStream& stream) {
    stream.CloseWrite();
    return ReadAll(stream).status();
  }

 private:
  template <class T, class Method, class Object, class... Arguments>
  static T Await(Method method, Object& object, const Arguments&... arguments) {
    const auto answer = std::make_shared<std::promise<T>>();
    std::future<T> future = answer->get_future();
    (object.*method)(arguments..., [answer](T value) { answer->set_value(std::move(value)); });
    return future.get();
  }

  static Result<std::string> ReadAll(TaskStream& stream) {
    for (std::string out;;) {
      SWARM_ASSIGN_OR_RETURN(const StreamChunk chunk,
                             Await<Result<StreamChunk>>(&TaskStream::Read, stream));
      if (chunk.end) return out;
      out += chunk.data;
    }
  }

  VolumeStore& store_;
};

}  // namespace swarm::volumes
