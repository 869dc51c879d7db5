using System.Runtime.CompilerServices;
using StreamHouse.Client.Schemas.Formats;

namespace StreamHouse.Client.Schemas;

/// <summary>
/// A serializer that puts a registered schema's id before each payload, as Confluent's serializers do. It also reads a guid in place of the id, and
/// either one in a header. It calls the registry once for each schema. Thread-safe: share one.
/// </summary>
public abstract class RegistrySerializer : IAsyncRecordSerializer
{
    private readonly ConditionalWeakTable<SchemaAdmin, BoundSerializer> _bound = [];
    private readonly PayloadFormat _format;
    private readonly RegistrySerializerOptions _options;

    private protected RegistrySerializer(PayloadFormat format, RegistrySerializerOptions? options)
    {
        (_format, _options) = (format, options ?? new());
        if (_options.CachedSchemasMax < 1 || _options.LatestLifetime < TimeSpan.Zero)
        {
            throw new ArgumentException("CachedSchemasMax must be at least 1, and LatestLifetime must not be negative.", nameof(options));
        }
        if (!Enum.IsDefined(_options.Selection) || !Enum.IsDefined(_options.SubjectNameStrategy))
        {
            throw new ArgumentException("Selection or SubjectNameStrategy has an unknown value.", nameof(options));
        }
    }

    /// <inheritdoc/>
    public IAsyncRecordSerializer ForClient(StreamHouseClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return BoundTo(_options.Registry ?? client.Schemas);
    }

    /// <inheritdoc/>
    public void CheckReadable<T>() => _format.CheckReadable<T>();

    /// <inheritdoc/>
    public ValueTask<byte[]> SerializeAsync<T>(T value, RecordPart part, CancellationToken ct = default) =>
        BoundTo(_options.Registry).SerializeAsync(value, part, ct);

    /// <inheritdoc/>
    public ValueTask<T> DeserializeAsync<T>(ReadOnlyMemory<byte> bytes, RecordPart part, CancellationToken ct = default) =>
        BoundTo(_options.Registry).DeserializeAsync<T>(bytes, part, ct);

    // Each registry has ids of its own, so each gets its own caches.
    private BoundSerializer BoundTo(SchemaAdmin? registry) => _bound.GetOrAdd(
        registry ?? throw new InvalidOperationException("The serializer has no registry. Set Registry in its options, or call ForClient."),
        static (key, self) => new BoundSerializer(key, self._format, self._options), this);
}
