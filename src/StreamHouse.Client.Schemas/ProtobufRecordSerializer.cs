using StreamHouse.Client.Schemas.Formats;

namespace StreamHouse.Client.Schemas;

/// <summary>
/// Writes and reads the messages of Google.Protobuf. Each import is a reference, whose subject is the import's path. It refuses to read a message of
/// another name.
/// </summary>
/// <param name="options">Null uses the defaults.</param>
public sealed class ProtobufRecordSerializer(RegistrySerializerOptions? options = null) : RegistrySerializer(new ProtobufFormat(), options);
