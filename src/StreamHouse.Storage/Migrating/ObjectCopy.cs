using StreamHouse.Broker.Segments;

namespace StreamHouse.Storage.Migrating;

/// <summary>Copies the objects that the manifest refers to. Verifies the checksums of each original, and compares each copy with it.</summary>
internal sealed class ObjectCopy(IObjectStore source, IObjectStore target, bool isDryRun)
{
    private const int ReadBytesMax = 8 << 20;
    private const int LoadedBytesMax = 128 << 20;
    private const int LoadedObjectsMax = 16;
    private const int MarkerBytesMax = 64 << 10;

    /// <summary>Copies the cluster's marker and all live objects. Calls of <paramref name="report"/> never overlap.</summary>
    /// <returns>The number of objects that the target had already.</returns>
    public async Task<long> RunAsync(MigrationDatabase metadata, MigrationReport total, Action<MigrationProgress> report, CancellationToken ct)
    {
        string marker = SegmentKeys.Marker(total.ClusterId);
        await StoreAsync(marker, await LoadAsync(source, marker, MarkerBytesMax, ct), ct);

        Lock counting = new();
        long objects = 0, bytes = 0, found = 0;
        for (List<LiveObject> page = List(metadata, Guid.Empty); page.Count > 0; page = List(metadata, page[^1].Id))
        {
            int parallel = (int)Math.Clamp(LoadedBytesMax / page.Max(o => o.Bytes), 1, LoadedObjectsMax);
            await Parallel.ForEachAsync(page, new ParallelOptions { MaxDegreeOfParallelism = parallel, CancellationToken = ct }, CopyAsync);
        }
        return found;

        async ValueTask CopyAsync(LiveObject live, CancellationToken token)
        {
            bool wasThere = await StoreAsync(live.Key, await LoadIntactAsync(live, token), token);
            lock (counting)
            {
                found += wasThere ? 1 : 0;
                report(new MigrationProgress(total, ++objects, bytes += live.Bytes, Rows: 0));
            }
        }
    }

    private static List<LiveObject> List(MigrationDatabase metadata, Guid after) => metadata.Read(session => session.Query(
        "SELECT id, key, bytes FROM objects WHERE state = 'live' AND id > @after ORDER BY id LIMIT 1000",
        row => new LiveObject(row.Guid(0), row.Text(1), row.Long(2)), ("@after", after)));

    // Reads one byte more than expected, to detect a longer object. Returns no bytes for a missing object.
    private static async Task<ReadOnlyMemory<byte>> LoadAsync(IObjectStore store, string key, long expectedBytes, CancellationToken ct)
    {
        byte[] bytes = GC.AllocateUninitializedArray<byte>(checked((int)expectedBytes + 1));
        int length = 0, read;
        try
        {
            do
            {
                length += read = await store.ReadAsync(key, length, bytes.AsMemory(length, Math.Min(ReadBytesMax, bytes.Length - length)), ct);
            }
            while (read == ReadBytesMax && length < bytes.Length);
        }
        catch (ObjectNotFoundException)
        {
            return default;
        }
        return bytes.AsMemory(0, length);
    }

    private async Task<ReadOnlyMemory<byte>> LoadIntactAsync(LiveObject live, CancellationToken ct)
    {
        ReadOnlyMemory<byte> bytes = await LoadAsync(source, live.Key, live.Bytes, ct);
        SegmentReport found = await SegmentInspector.InspectAsync(new LoadedObject(live.Key, bytes), live.Key, ct);
        string? problem = bytes.IsEmpty ? "It is missing or empty."
            : found.Problems is [string first, ..] ? first
            : bytes.Length != live.Bytes || found.Header?.ObjectId != live.Id ? "It is not the object that the metadata describes."
            : null;
        return problem is null ? bytes : throw new MigrationRefusedException(
            $"The object '{live.Key}' in {source.Location} is damaged: {problem}",
            "Restore it, then run the command again. Or go back with --undo, and remove its records with 'streamctl topic trim'.")
        {
            IsDamage = true,
        };
    }

    // Returns true if the target had the same bytes already.
    private async Task<bool> StoreAsync(string key, ReadOnlyMemory<byte> bytes, CancellationToken ct)
    {
        bool wasThere = await IsStoredAsync(key, bytes, ct);
        if (wasThere || isDryRun)
        {
            return wasThere;
        }
        try
        {
            await target.PutAsync(key, [bytes], ct);
        }
        catch (ObjectExistsException)
        {
            // The last upload of a killed run can arrive late. The comparison decides.
        }
        if (!await IsStoredAsync(key, bytes, ct))
        {
            throw new MigrationRefusedException(
                $"The copy of '{key}' in {target.Location} differs from the original.", "Delete the copy, then run the command again.")
            {
                IsDamage = true,
            };
        }
        return false;
    }

    private async Task<bool> IsStoredAsync(string key, ReadOnlyMemory<byte> bytes, CancellationToken ct) =>
        (await LoadAsync(target, key, bytes.Length, ct)).Span.SequenceEqual(bytes.Span);

    private readonly record struct LiveObject(Guid Id, string Key, long Bytes);
}
