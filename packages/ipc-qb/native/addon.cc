// The class Server of src/addon.ts.
#include <malloc.h>
#include <napi.h>
#include <sys/socket.h>

#include <algorithm>

#include "server.h"

#define QUOTE(text) #text
#define QUOTE_VALUE(macro) QUOTE(macro)

namespace coterie {

class ServerObject;

/** The handles that have to be closed before the environment can end. They outlive the JavaScript object. */
struct Lifetime {
  OpenHandles handles;
  ServerObject* running = nullptr;
  napi_async_cleanup_hook_handle hook = nullptr;
};

class ServerObject : public Napi::ObjectWrap<ServerObject> {
 public:
  static Napi::Function Define(Napi::Env env) {
    return DefineClass(env, "Server",
                       {
                           InstanceMethod<&ServerObject::Serve>("serve"),
                           InstanceMethod<&ServerObject::Send>("send"),
                           InstanceMethod<&ServerObject::Hold>("hold"),
                           InstanceMethod<&ServerObject::Release>("release"),
                           InstanceMethod<&ServerObject::Stop>("stop"),
                       });
  }

  /** (inbox: Uint8Array, waiting: Uint32Array, onRecords(length), onAccept(service, slot, pid, uid, gid) → errno, onComplaint(where, text)) */
  explicit ServerObject(const Napi::CallbackInfo& info) : Napi::ObjectWrap<ServerObject>(info) {
    const Napi::Env env = info.Env();
    std::string why;
    const Libqb* qb = Libqb::Load(&why);
    if (qb == nullptr) {
      Napi::Error::New(env, why).ThrowAsJavaScriptException();
      return;
    }
    Napi::Uint8Array inbox = info[0].As<Napi::Uint8Array>();
    Napi::Uint32Array waiting = info[1].As<Napi::Uint32Array>();
    if (inbox.ByteLength() < 2 * kInboxMargin || waiting.ElementLength() != kSlots) {
      Napi::TypeError::New(env, "memory of the wrong size").ThrowAsJavaScriptException();
      return;
    }
    inbox_ = Napi::Persistent(inbox.As<Napi::Object>());
    waiting_ = Napi::Persistent(waiting.As<Napi::Object>());
    on_records_ = Napi::Persistent(info[2].As<Napi::Function>());
    on_accept_ = Napi::Persistent(info[3].As<Napi::Function>());
    on_complaint_ = Napi::Persistent(info[4].As<Napi::Function>());
    context_ = std::make_unique<Napi::AsyncContext>(env, "coterie:qb");
    uv_loop_t* loop = nullptr;
    napi_get_uv_event_loop(env, &loop);
    auto* lifetime = new Lifetime();
    lifetime->running = this;
    lifetime_ = lifetime;
    server_ = std::make_unique<Server>(
        qb, loop, &lifetime->handles,
        Server::Host{[this](uint32_t length) { Records(length); },
                     [this](int service, uint32_t slot, int pid, uid_t uid, gid_t gid) {
                       return Accept(service, slot, pid, uid, gid);
                     },
                     [this](const Complaint& complaint) { Complain(complaint); }});
    server_->SetMemory(inbox.Data(), static_cast<uint32_t>(inbox.ByteLength()), waiting.Data());
    // When a worker thread ends, its loop must not have handles left.
    napi_add_async_cleanup_hook(
        env,
        [](napi_async_cleanup_hook_handle, void* data) {
          ServerObject* running = static_cast<Lifetime*>(data)->running;
          if (running != nullptr) running->StopNow();
        },
        lifetime, &lifetime->hook);
    lifetime->handles.none = [lifetime] {
      napi_remove_async_cleanup_hook(lifetime->hook);
      delete lifetime;
    };
    Ref();  // A running server must not be collected.
  }

 private:
  void Records(uint32_t length) {
    const Napi::HandleScope scope(Env());
    on_records_.MakeCallback(Value(), {Napi::Number::New(Env(), length)}, *context_);
    Report();
  }

  int Accept(int service, uint32_t slot, int pid, uid_t uid, gid_t gid) {
    const Napi::Env env = Env();
    const Napi::HandleScope scope(env);
    const Napi::Value answer = on_accept_.MakeCallback(
        Value(),
        {Napi::Number::New(env, service), Napi::Number::New(env, slot), Napi::Number::New(env, pid),
         Napi::Number::New(env, uid), Napi::Number::New(env, gid)},
        *context_);
    if (Report() || !answer.IsNumber()) return EINVAL;
    return answer.As<Napi::Number>().Int32Value();
  }

  void Complain(const Complaint& complaint) {
    const Napi::Env env = Env();
    const Napi::HandleScope scope(env);
    on_complaint_.MakeCallback(
        Value(), {Napi::String::New(env, complaint.where), Napi::String::New(env, complaint.text)}, *context_);
    Report();
  }

  /** Leaves exceptions of JavaScript to the process, as in any callback. Returns true if there was one. */
  bool Report() {
    const Napi::Env env = Env();
    if (!env.IsExceptionPending()) return false;
    napi_fatal_exception(env, env.GetAndClearPendingException().Value());
    return true;
  }

  /** serve(name, service, sockets) returns 0 or an errno. */
  Napi::Value Serve(const Napi::CallbackInfo& info) {
    const int error = server_->Serve(info[0].As<Napi::String>(), info[1].As<Napi::Number>().Int32Value(),
                                     info[2].As<Napi::Boolean>());
    return Napi::Number::New(info.Env(), -error);
  }

  void Send(const Napi::CallbackInfo& info) {
    Napi::Uint8Array bytes = info[0].As<Napi::Uint8Array>();
    const uint32_t length = info[1].As<Napi::Number>().Uint32Value();
    if (length <= bytes.ByteLength()) server_->Send(bytes.Data(), length);
  }

  void Hold(const Napi::CallbackInfo& info) {
    server_->Hold(info[0].As<Napi::Number>().Uint32Value(),
                  static_cast<enum coterie::Hold>(info[1].As<Napi::Number>().Int32Value()));
  }

  void Release(const Napi::CallbackInfo& info) { server_->Release(info[0].As<Napi::Number>().Uint32Value()); }

  /** stop(), which must not be called during onAccept. */
  void Stop(const Napi::CallbackInfo&) {
    if (lifetime_ == nullptr) return;
    StopNow();
    Unref();
  }

  void StopNow() {
    if (lifetime_ == nullptr) return;
    lifetime_->running = nullptr;
    lifetime_ = nullptr;
    server_->Stop();
  }

  std::unique_ptr<Napi::AsyncContext> context_;
  Napi::ObjectReference inbox_;
  Napi::ObjectReference waiting_;
  Napi::FunctionReference on_records_;
  Napi::FunctionReference on_accept_;
  Napi::FunctionReference on_complaint_;
  std::unique_ptr<Server> server_;
  /** Null after the server has stopped. */
  Lifetime* lifetime_ = nullptr;
};

/** peerOf(descriptor) returns [pid, uid, gid], or undefined if the descriptor is not a Unix socket with a peer. */
Napi::Value PeerOf(const Napi::CallbackInfo& info) {
  const Napi::Env env = info.Env();
  struct ucred peer = {};
  socklen_t length = sizeof peer;
  const int descriptor = info[0].As<Napi::Number>().Int32Value();
  if (getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &length) != 0 || peer.pid <= 0) {
    return env.Undefined();
  }
  Napi::Array answer = Napi::Array::New(env, 3);
  answer.Set(0u, Napi::Number::New(env, peer.pid));
  answer.Set(1u, Napi::Number::New(env, peer.uid));
  answer.Set(2u, Napi::Number::New(env, peer.gid));
  return answer;
}

#ifdef __GLIBC__
/** Bytes that glibc has free, and that the process has resident. */
struct Memory {
  size_t free = 0;
  size_t resident = 0;

  static Memory Now() {
    // mallinfo2, which counts beyond 4 GiB, needs glibc 2.33.
    Memory memory{static_cast<unsigned>(mallinfo().fordblks)};
    uv_resident_set_memory(&memory.resident);
    return memory;
  }
};
#endif

/**
 * Returns free memory to the system, if there is much more than after the last time. glibc keeps up to 64 MiB for itself, for example
 * what the start of the daemon needed, or messages for a program that did not read.
 */
void ReleaseMemory(const Napi::CallbackInfo&) {
#ifdef __GLIBC__
  constexpr size_t kMuch = 4 * 1024 * 1024;
  // glibc counts memory between pieces in use as free, returned or not. So only the resident size shows that returned memory was
  // used and freed again since the last call.
  static Memory lowest;
  const Memory now = Memory::Now();
  lowest = {std::min(lowest.free, now.free), std::min(lowest.resident, now.resident)};
  const bool grown = now.free - lowest.free >= kMuch || now.resident - lowest.resident >= kMuch;
  if (now.free < kMuch || !grown) return;
  malloc_trim(0);
  lowest = Memory::Now();
#endif
}

Napi::Object Init(Napi::Env env, Napi::Object exports) {
  exports.Set("Server", ServerObject::Define(env));
  exports.Set("peerOf", Napi::Function::New<PeerOf>(env));
  exports.Set("releaseMemory", Napi::Function::New<ReleaseMemory>(env));
  exports.Set("sourceHash", Napi::String::New(env, QUOTE_VALUE(SOURCE_HASH)));
  exports.Set("inboxSize", Napi::Number::New(env, 2 * kInboxMargin));
  exports.Set("slots", Napi::Number::New(env, kSlots));
  return exports;
}

NODE_API_MODULE(qb, Init)

}  // namespace coterie
