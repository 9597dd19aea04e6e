// The class Sealer of src/sealing/native-sealer.ts.
#include <napi.h>

#include <memory>
#include <string>

#include "sealer.h"

#define QUOTE(text) #text
#define QUOTE_VALUE(macro) QUOTE(macro)

namespace coterie {

namespace {

/** The memory of a typed array; empty if the value is not one. */
template <typename Element>
struct View {
  Element* data = nullptr;
  size_t length = 0;

  View(Napi::Env env, const Napi::Value& value, napi_typedarray_type wanted) {
    napi_typedarray_type type;
    void* memory = nullptr;
    size_t elements = 0;
    if (napi_get_typedarray_info(env, value, &type, &elements, &memory, nullptr, nullptr) != napi_ok) return;
    if (type != wanted) return;
    data = static_cast<Element*>(memory);
    length = elements;
  }
};

struct ByteView : View<uint8_t> {
  ByteView(Napi::Env env, const Napi::Value& value) : View(env, value, napi_uint8_array) {}

  bool Has(size_t offset, size_t size) const { return offset <= length && size <= length - offset; }
};

struct NumberView : View<uint32_t> {
  NumberView(Napi::Env env, const Napi::Value& value) : View(env, value, napi_uint32_array) {}
};

}  // namespace

class SealerObject : public Napi::ObjectWrap<SealerObject> {
 public:
  static Napi::Function Define(Napi::Env env) {
    return DefineClass(env, "Sealer",
                       {
                           InstanceMethod<&SealerObject::Seal>("seal"),
                           InstanceMethod<&SealerObject::Open>("open"),
                           InstanceMethod<&SealerObject::Wipe>("wipe"),
                       });
  }

  /** new Sealer(cipherKeyLength, hash, key), where a length of 0 means no cipher. */
  explicit SealerObject(const Napi::CallbackInfo& info) : Napi::ObjectWrap<SealerObject>(info) {
    const Napi::Env env = info.Env();
    std::string why;
    const OpenSsl* const ssl = FindOpenSsl(&why);
    const size_t cipher_key = info[0].As<Napi::Number>().Uint32Value();
    const std::string hash = info[1].ToString();
    const ByteView key(env, info[2]);
    if (ssl != nullptr) sealer_ = Sealer::Make(ssl, cipher_key, hash.c_str(), {key.data, key.length}, &why);
    if (!sealer_) Napi::Error::New(env, why).ThrowAsJavaScriptException();
  }

 private:
  /**
   * seal(heads, headLength, from, count, offsets, lengths, to, position, sealedOffsets, sealedLengths): packet i is `headLength` bytes
   * of `heads` and `lengths[i]` at `offsets[i]` of `from`. Returns the end of the last packet.
   */
  Napi::Value Seal(const Napi::CallbackInfo& info) {
    const Napi::Env env = info.Env();
    const ByteView heads(env, info[0]);
    const size_t head = info[1].As<Napi::Number>().Uint32Value();
    const ByteView from(env, info[2]);
    const size_t count = info[3].As<Napi::Number>().Uint32Value();
    const NumberView offsets(env, info[4]);
    const NumberView lengths(env, info[5]);
    const ByteView to(env, info[6]);
    size_t position = info[7].As<Napi::Number>().Uint32Value();
    const NumberView sealed_offsets(env, info[8]);
    const NumberView sealed_lengths(env, info[9]);
    if (!sealer_ || count > offsets.length || count > lengths.length || count > sealed_offsets.length ||
        count > sealed_lengths.length || !heads.Has(0, count * head)) {
      return Refuse(env);
    }
    Unsealed together[Cipher::kLanes];
    size_t waiting = 0;
    for (size_t i = 0; i < count; i++) {
      const size_t length = sealer_->SealedLength(head + lengths.data[i]);
      if (!from.Has(offsets.data[i], lengths.data[i]) || !to.Has(position, length)) return Refuse(env);
      const Bytes body = {from.data + offsets.data[i], lengths.data[i]};
      together[waiting++] = {{heads.data + i * head, head}, body, to.data + position};
      sealed_offsets.data[i] = static_cast<uint32_t>(position);
      sealed_lengths.data[i] = static_cast<uint32_t>(length);
      position += length;
      if (waiting < Cipher::kLanes && i + 1 < count) continue;
      if (!sealer_->Seal(together, waiting)) {
        Napi::Error::New(env, "OpenSSL could not encrypt packets").ThrowAsJavaScriptException();
        return env.Undefined();
      }
      waiting = 0;
    }
    return Napi::Number::New(env, static_cast<double>(position));
  }

  /** open(bytes, count, offsets, lengths): see sealer.ts. */
  void Open(const Napi::CallbackInfo& info) {
    const Napi::Env env = info.Env();
    const ByteView bytes(env, info[0]);
    const size_t count = info[1].As<Napi::Number>().Uint32Value();
    const NumberView offsets(env, info[2]);
    const NumberView lengths(env, info[3]);
    if (!sealer_ || count > offsets.length || count > lengths.length) return void(Refuse(env));
    for (size_t i = 0; i < count; i++) {
      if (!bytes.Has(offsets.data[i], lengths.data[i])) return void(Refuse(env));
      const Bytes content = sealer_->Open({bytes.data + offsets.data[i], lengths.data[i]});
      lengths.data[i] = static_cast<uint32_t>(content.size);
      if (content.size != 0) offsets.data[i] = static_cast<uint32_t>(content.data - bytes.data);
    }
  }

  void Wipe(const Napi::CallbackInfo&) { sealer_.reset(); }

  static Napi::Value Refuse(Napi::Env env) {
    Napi::RangeError::New(env, "packets outside of their memory, or a sealer that was wiped").ThrowAsJavaScriptException();
    return env.Undefined();
  }

  std::unique_ptr<Sealer> sealer_;
};

Napi::Object Init(Napi::Env env, Napi::Object exports) {
  exports.Set("Sealer", SealerObject::Define(env));
  exports.Set("sourceHash", Napi::String::New(env, QUOTE_VALUE(SOURCE_HASH)));
  std::string missing;
  if (FindOpenSsl(&missing) == nullptr) exports.Set("missing", Napi::String::New(env, missing));
  return exports;
}

NODE_API_MODULE(knet, Init)

}  // namespace coterie
