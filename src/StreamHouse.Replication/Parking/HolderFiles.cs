using System.Text.Json;
using StreamHouse.Broker.Segments;
using StreamHouse.Records;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Replication.Parking;

/// <summary>Answers <see cref="FleetDisks"/> at the peer port of a fleet's holder. Thread-safe.</summary>
/// <param name="files">The folder for parked objects.</param>
/// <param name="hasRoomFor">Whether the disk has this many bytes above its reserve.</param>
internal sealed class HolderFiles(IObjectStore files, Func<long, bool> hasRoomFor) : INodeService
{
    public async Task<RentedBytes> AnswerAsync(string call, ReadOnlyMemory<byte> request, CancellationToken ct)
    {
        try
        {
            var envelope = Envelope.Decode(request);
            if (call == CallNames.ReadCopy)
            {
                return await CopyCalls.AnswerReadAsync(files, envelope.Read<CopyRange>(), ct);
            }
            await (call switch
            {
                CallNames.StoreCopy => StoreAsync(envelope.Read<CopyRow>(), envelope.Body, ct),
                CallNames.DeleteCopy => files.DeleteAsync(envelope.Read<string>(), ct),
                _ => throw new JsonException($"An agent of a fleet does not know the call '{call}'."),
            });
            return Replies.Of(true);
        }
        catch (Exception e)
        {
            return Replies.OfFailure(CallFailure.Of(e));
        }
    }

    private Task StoreAsync(CopyRow copy, ReadOnlyMemory<byte> content, CancellationToken ct) =>
        Crc32C.Compute(content.Span) != copy.Checksum ? throw new IOException($"'{copy.Key}' has arrived with a wrong checksum.")
        : hasRoomFor(content.Length) ? files.PutAsync(copy.Key, [content], ct)
        : throw new ObjectStoreFullException("The disk has only the space left that the log of replicas needs (Cluster:ReservedBytes).");
}
