using System.Buffers;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Segments;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Cli.Recovery;

/// <summary>A checkpoint that the servers hold, and its objects. It reads them from the bucket if it can, and otherwise through the server.</summary>
internal sealed class BackupSource(RetryingCaller server, BeginBackupResponse held, TextWriter messages) : IObjectStore
{
    private const int PartBytes = 2 << 20;

    /// <summary>Its responses are in arrays of the pool. The generated parser would allocate a large one for each.</summary>
    private static readonly Method<ReadBackupObjectRequest, ReadBackupObjectResponse> ReadPooled = RecoveryService.ReadBackupObject.WithResponses(
        Marshallers.Create<ReadBackupObjectResponse>(static (_, _) => throw new NotSupportedException(), ParsePooled));

    private IObjectStore? _bucket;

    public Guid ClusterId { get; } = Guid.Parse(held.ClusterId);

    public CheckpointName Checkpoint { get; } = CheckpointName.TryParse(held.Checkpoint.Name)
        ?? throw new InvalidDataException("The server has checkpoints of a newer kind. Upgrade streamctl.");

    public string Location => _bucket?.Location ?? "the cluster's store";

    /// <summary>Asks for a checkpoint and a hold. The caller must end it with <see cref="EndAsync"/>.</summary>
    public static async Task<BackupSource> BeginAsync(StreamHouseClient client, DateTimeOffset? at, string target, TextWriter messages, CancellationToken ct)
    {
        BeginBackupRequest request = new() { Target = target };
        if (at is { } time)
        {
            request.AtMs = time.ToUnixTimeMilliseconds();
        }
        try
        {
            RetryingCaller server = client.Recovery.Caller;
            return new BackupSource(server, await server.CallOnceAsync(RecoveryService.BeginBackup, request, ct), messages);
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.ClusterNotAuthorized)
        {
            throw new CommandException(ExitCode.NotAllowed, e.Message, "Log in as admin, or as one of Security:SuperUsers.");
        }
    }

    /// <summary>Uses a bucket from now on, if it has the checkpoint.</summary>
    public async Task TryBucketAsync(IObjectStore bucket, CancellationToken ct)
    {
        try
        {
            await bucket.ReadAsync(CheckpointFiles.Of(bucket, ClusterId).IndexKey(held.Checkpoint.Name), 0, new byte[1], ct);
            _bucket = bucket;
        }
        catch (ObjectStoreException e)
        {
            messages.WriteLine($"Reading through the server, because {bucket.Location} does not give the checkpoint: {e.Message}");
        }
    }

    public Task RenewAsync(CancellationToken ct) =>
        server.CallAsync(RecoveryService.RenewBackup, new RenewBackupRequest { Hold = held.Hold }, isRepeatable: true, ct);

    public async Task EndAsync(bool isComplete)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(isComplete ? 30 : 3));
        try
        {
            await server.CallAsync(
                RecoveryService.EndBackup, new EndBackupRequest { Hold = held.Hold, IsComplete = isComplete }, isRepeatable: true, limit.Token);
        }
        catch (Exception e) when (e is StreamHouseException or OperationCanceledException)
        {
            messages.WriteLine("The server has not learned how this backup ended. Its hold expires within ten minutes.");
        }
    }

    public async Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        try
        {
            return await (_bucket?.ReadAsync(key, position, destination, ct) ?? ReadFromServerAsync(key, position, destination, ct));
        }
        catch (ObjectNotFoundException)
        {
            // It may be parked on the servers' disks.
            return await ReadFromServerAsync(key, position, destination, ct);
        }
    }

    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) => throw new NotSupportedException();

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) => throw new NotSupportedException();

    public Task DeleteAsync(string key, CancellationToken ct) => throw new NotSupportedException();

    public Task CheckAsync(CancellationToken ct) => RenewAsync(ct);

    private static ReadBackupObjectResponse ParsePooled(DeserializationContext context)
    {
        Memory<byte> encoded = ArrayPool<byte>.Shared.Rent(context.PayloadLength).AsMemory(0, context.PayloadLength);
        context.PayloadAsReadOnlySequence().CopyTo(encoded.Span);
        ReadBackupObjectResponse response = new();
        Range data = LargeField.MergeOthers(response, ReadBackupObjectResponse.DataFieldNumber, encoded.Span) ?? ..0;
        response.Data = UnsafeByteOperations.UnsafeWrap(encoded[data]);
        return response;
    }

    private async Task<int> ReadFromServerAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        int length = 0;
        for (int read = PartBytes; read == PartBytes && length < destination.Length; length += read)
        {
            ReadBackupObjectRequest request = new() { Key = key, Position = position + length, BytesMax = Math.Min(PartBytes, destination.Length - length) };
            ReadOnlyMemory<byte> part = (await server.CallAsync(ReadPooled, request, isRepeatable: true, ct)).Data.Memory;
            part.CopyTo(destination[length..]);
            read = part.Length;
            if (MemoryMarshal.TryGetArray(part, out ArraySegment<byte> rented) && rented.Count > 0)
            {
                ArrayPool<byte>.Shared.Return(rented.Array!);
            }
        }
        return length;
    }
}
