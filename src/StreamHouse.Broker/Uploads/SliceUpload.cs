using StreamHouse.Broker.Async;
using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Uploads;

/// <summary>Uploads sealed slices as one object and commits them to the manifest. It retries until that succeeds.</summary>
/// <param name="options">Timeouts of uploads.</param>
/// <param name="times">The durations of recent PUTs.</param>
/// <param name="services">Dependencies of all uploads.</param>
/// <param name="running">Tracks the PUTs, which may outlive their upload.</param>
internal sealed class SliceUpload(UploadOptions options, PutTimes times, UploadServices services, RunningTasks running)
{
    /// <summary>
    /// Uploads the slices, waits for the earlier uploads of their partitions, then commits. It returns when every slice is committed or fenced, or
    /// when <paramref name="stopped"/> is cancelled. Uncommitted slices then stay in their tails.
    /// </summary>
    public async Task RunAsync(IReadOnlyList<SealedSlice> slices, CancellationToken stopped)
    {
        try
        {
            long beganAt = services.Clock.GetTimestamp();
            ObjectCommit commit;
            do
            {
                commit = await StoreAsync(slices, stopped);
                long endedAt = services.Clock.GetTimestamp();
                for (int i = 0; i < slices.Count; i++)
                {
                    slices[i].Upload = (beganAt, endedAt);
                }
                for (int i = 0; i < slices.Count; i++)
                {
                    await slices[i].Earlier;
                }
                if (stopped.IsCancellationRequested)
                {
                    Discard(commit);
                    stopped.ThrowIfCancellationRequested();
                }
            }
            while (!await CommitAsync(commit, slices, stopped));
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            foreach (SealedSlice slice in slices)
            {
                UploadLog.StoppedWithDataLeft(services.Logger, slice.Partition.Topic, slice.Partition.Partition.Partition);
            }
        }
    }

    /// <summary>Commits slices of one object that an API server has stored. The slices before them must have ended.</summary>
    public async Task CommitReferencedAsync(IReadOnlyList<SealedSlice> slices, CancellationToken stopped)
    {
        SliceReference stored = slices[0].Referenced!.Reference;
        ObjectCommit commit = new(
            stored.ObjectId, SegmentKeys.Shared(services.ClusterId, stored.ObjectId), stored.ObjectBytes, slices[0].Partition.Holder,
            [.. slices.Select(static s => s.Referenced!.ToCommit(s.Partition.Partition, s.Epoch, s.Producers))]);
        try
        {
            stopped.ThrowIfCancellationRequested();
            if (await CommitAsync(commit, slices, stopped))
            {
                services.Stored(null);
                return;
            }
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            return;
        }

        // This process cannot store the batches again, and their offsets are taken. So the partitions need new epochs.
        foreach (SealedSlice slice in slices)
        {
            UploadLog.ReferenceCollected(services.Logger, slice.Partition.Topic, slice.Partition.Partition.Partition, commit.Key);
            slice.Partition.Close(BrokerErrorCode.Fenced, "An object was collected before its commit. Resend unacknowledged records.");
        }
        services.Memory.WakeWaiters();
    }

    // A failed PUT may still store its object later. Each PUT has its own object id, so that two of them cannot be confused.
    private async Task<ObjectCommit> StoreAsync(IReadOnlyList<SealedSlice> slices, CancellationToken stopped)
    {
        using PendingUploads.Upload pending = services.Health.Objects.Uploads.Begin(slices.Sum(static s => (long)s.Bytes));
        for (int attempt = 1; ; attempt++)
        {
            long started = services.Clock.GetTimestamp();
            try
            {
                SegmentObject segment = await (services.Outage is { } outage && slices[0].Partition.Durability.IsReplicated
                    ? PutOrParkAsync(slices, outage, pending, stopped)
                    : PutAsync(slices, pending, parks: false, stopped));
                services.Metrics.UploadSucceeded(services.Clock.GetElapsedTime(started), segment.Bytes);

                // A parked object says nothing about the bucket. It only ends the failure that this upload has reported.
                // A small object can fit into a store that is still too full for another upload.
                pending.LacksRoom = false;
                if ((attempt > 1 || !SegmentKeys.IsParked(segment.Key)) && !services.Health.Objects.Uploads.LackRoom)
                {
                    services.Health.Objects.WriteSucceeded();
                }
                Trace(slices, AppendStep.Upload, started, segment.Bytes, null);
                if (!slices[0].Partition.Durability.UsesNodeLog)
                {
                    services.Stored(segment);
                }
                return CommitOf(segment, slices);
            }
            catch (Exception e) when (e is IOException || (e is OperationCanceledException && !stopped.IsCancellationRequested))
            {
                Exception error = e is OperationCanceledException
                    ? new TimeoutException($"{services.Objects.Location} made no progress for {options.UploadTimeout.TotalSeconds} s.", e)
                    : e;
                services.Metrics.UploadFailed(services.Clock.GetElapsedTime(started));
                pending.LacksRoom = error is ObjectStoreFullException;
                services.Health.Objects.WriteFailed(error);
                Trace(slices, AppendStep.Upload, started, 0, error.Message);
                UploadLog.UploadFailed(services.Logger, attempt, slices.Count, error.Message);
            }
            await BackOffAsync(attempt, stopped);
        }
    }

    private Task<SegmentObject> PutAsync(IReadOnlyList<SealedSlice> slices, PendingUploads.Upload pending, bool parks, CancellationToken ct) =>
        new SegmentPut(slices, options, times, services, running, ct) { Progress = pending, Parks = parks }.RunAsync();

    // The replicas keep their tails in memory, so these uploads cannot wait for the bucket.
    private async Task<SegmentObject> PutOrParkAsync(
        IReadOnlyList<SealedSlice> slices, BucketOutage outage, PendingUploads.Upload pending, CancellationToken stopped)
    {
        if (!outage.IsOn)
        {
            try
            {
                return await PutUnlessStillAsync(slices, pending, stopped);
            }
            catch (IOException e)
            {
                outage.Begin(e, stopped);
            }
        }
        try
        {
            return await PutAsync(slices, pending, parks: true, stopped);
        }
        catch (ObjectStoreFullException e)
        {
            // A bucket that is only slow must not stop the uploads of servers with full disks.
            services.Health.Objects.SmallWriteFailed(e, services.Clock.GetTimestamp());
            return await PutAsync(slices, pending, parks: false, stopped);
        }
    }

    // A store repeats failed requests by itself for minutes, and reports each of them as progress. The pending upload knows better.
    private async Task<SegmentObject> PutUnlessStillAsync(IReadOnlyList<SealedSlice> slices, PendingUploads.Upload pending, CancellationToken stopped)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(stopped);
        long began = services.Clock.GetTimestamp();
        Task<SegmentObject> put = PutAsync(slices, pending, parks: false, abandon.Token);
        while (!put.IsCompleted
            && BucketOutage.StallMax - services.Clock.GetElapsedTime(Math.Max(began, pending.MovedAt)) is { TotalMilliseconds: >= 1 } left)
        {
            using CancellationTokenSource late = new(left, services.Clock);
            await put.EndsAsync(late.Token);
        }
        abandon.Cancel();
        try
        {
            return await put;
        }
        catch (OperationCanceledException e) when (!stopped.IsCancellationRequested)
        {
            throw new ObjectStoreException(
                $"An upload to {services.Objects.Location} has made no progress for {BucketOutage.StallMax.Seconds} s.", e);
        }
    }

    private ObjectCommit CommitOf(SegmentObject segment, IReadOnlyList<SealedSlice> slices)
    {
        ObjectCommit commit = segment.ToCommit(slices[0].Partition.Holder);
        Invariant.Check(commit.Slices.Count == slices.Count, "An object has the slices that were sealed for it.", services.Loops.Latch);
        return commit with
        {
            Slices =
            [
                .. commit.Slices.Select((slice, i) => slice with
                {
                    Compression = CompressionMeter.Measure(slices[i], services.DecompressedBytesMax),
                    StateSlices = slices[i].Producers.OlderSlices,
                    Transactions = slices[i].Transactions,
                }),
            ],
        };
    }

    // Returns false if the object must be uploaded again under a new id.
    private async Task<bool> CommitAsync(ObjectCommit commit, IReadOnlyList<SealedSlice> slices, CancellationToken stopped)
    {
        (ObjectCommit open, List<SealedSlice> openSlices) = WithoutClosed(commit, slices);
        if (openSlices.Count == 0)
        {
            Discard(commit);
            return true;
        }
        open = (services.Clock as TrustedClock)?.ReadStoreStamp() is { } stamp ? open with { StampMs = stamp } : open;
        for (int attempt = 1; ; attempt++)
        {
            if (openSlices[0].Referenced?.Reference.MayBeForgotten(services.Clock.GetUtcNow()) == true)
            {
                return false;
            }
            long started = services.Clock.GetTimestamp();
            try
            {
                IReadOnlyList<SliceOutcome> outcomes = await services.Manifest.CommitAsync(open, stopped);
                services.Health.Metadata.WriteSucceeded();
                Resolve(open, openSlices, outcomes, services.Clock.GetElapsedTime(started), stopped);
                return true;
            }
            catch (ObjectTombstonedException e)
            {
                // The store did respond, so clear the fault. The upload may end here if its partitions were closed in the meantime.
                services.Health.Metadata.WriteSucceeded();
                UploadLog.UploadFailed(services.Logger, attempt, openSlices.Count, e.Message);
                return false;
            }
            // An internal error is a broken rule of the tables. Retrying would not help, and the process must not hide it.
            catch (Exception e) when (e is IOException or BrokerException { Code: not BrokerErrorCode.Internal })
            {
                services.Metrics.CommitFailed(services.Clock.GetElapsedTime(started));
                services.Health.Metadata.WriteFailed(e);
                Trace(openSlices, AppendStep.Commit, started, open.Bytes, e.Message);
                UploadLog.CommitUnresolved(services.Logger, open.ObjectId, e.Message);
            }
            await BackOffAsync(attempt, stopped);
        }
    }

    // For an object whose commit was never tried, or was fenced. Other leaders may still commit slices of a shared one.
    private void Discard(ObjectCommit commit)
    {
        if (commit is { IsShared: false, Slices.Count: > 0 })
        {
            services.Unused.Add(commit.ObjectId, commit.Key, commit.Bytes);
        }
    }

    // After a commit has fenced a partition, its later slices must not be committed.
    private static (ObjectCommit Commit, List<SealedSlice> Slices) WithoutClosed(ObjectCommit commit, IReadOnlyList<SealedSlice> slices)
    {
        List<SealedSlice> open = new(slices.Count);
        List<SliceCommit> commits = new(slices.Count);
        for (int i = 0; i < commit.Slices.Count; i++)
        {
            if (slices[i].Partition.IsOpen)
            {
                open.Add(slices[i]);
                commits.Add(commit.Slices[i]);
            }
        }
        // A process that loses its session closes every partition it led under the old incarnation. Open ones belong to the current incarnation.
        return (open.Count == 0 ? commit : commit with { Holder = open[0].Partition.Holder, Slices = commits }, open);
    }

    private void Resolve(
        ObjectCommit commit, List<SealedSlice> slices, IReadOnlyList<SliceOutcome> outcomes, TimeSpan duration, CancellationToken stopped)
    {
        Invariant.Check(outcomes.Count == slices.Count, "Each slice has an outcome.", services.Loops.Latch);
        int committed = 0;
        List<SealedSlice>? rejected = null;
        for (int i = 0; i < slices.Count; i++)
        {
            SealedSlice slice = slices[i];
            slice.Trace(AppendStep.Commit, duration, commit.Bytes, outcomes[i] == SliceOutcome.Committed ? null : "The lease is lost.");
            if (outcomes[i] == SliceOutcome.Committed)
            {
                Invariant.Check(
                    commit.Slices[i].BaseOffset == slice.BaseOffset && commit.Slices[i].EndOffset == slice.EndOffset,
                    "The manifest lists the offsets that were sealed.", services.Loops.Latch);

                // A successor may have committed the slice of a closed quorum writer, after the row of this server's next lease was read.
                // That row would then look like a database that has gone back.
                if (!slice.Partition.Durability.IsReplicated || slice.Partition.IsOpen)
                {
                    services.Committed(RowOf(commit, commit.Slices[i]));
                }
                slice.Partition.OnCommitted(slice);
                slice.Partition.Durability.Release(services.NodeLog, slice.Partition.Group, slice.EndOffset);
                committed++;
                continue;
            }

            // The next leader of a quorum partition has the records too, so that fence is no fault.
            if (!slice.Partition.IsBeingDeleted && !slice.Partition.Durability.IsReplicated)
            {
                (rejected ??= []).Add(slice);
            }

            // A quorum partition is handed over with uploads in flight. The appends that it holds back were never written.
            slice.Partition.Close(
                slice.Partition.Durability.IsReplicated ? BrokerErrorCode.NotLeader : BrokerErrorCode.Fenced,
                "The lease of this partition is lost. Resend unacknowledged records to its new leader.");
        }

        // The records of other topics were acknowledged. After a rollback of the metadata, a repair may need this copy of them.
        if (committed == 0 && slices.TrueForAll(static slice => slice.Partition.Durability.WaitsForUpload))
        {
            Discard(commit);
        }
        if (rejected is null)
        {
            services.Metrics.CommitSucceeded(duration, committed, slicesFenced: 0);
        }
        else
        {
            running.Add(RejectedSlices.ReportAsync(rejected, committed, duration, services, stopped));
        }
        UploadLog.Committed(services.Logger, commit.ObjectId, committed, commit.Bytes);
        services.Memory.EvictRetained();
        services.Memory.WakeWaiters();
    }

    private SegmentRow RowOf(ObjectCommit commit, SliceCommit slice) => new(
        slice.Partition, slice.BaseOffset, slice.EndOffset, slice.Epoch, commit.ObjectId, commit.Key, commit.Bytes, slice.Position, slice.Length,
        slice.MaxTimestamp, slice.Records, services.Clock.GetUtcNow()) { ByReference = slice.ByReference };

    private void Trace(IReadOnlyList<SealedSlice> slices, AppendStep step, long started, long objectBytes, string? failure)
    {
        TimeSpan duration = services.Clock.GetElapsedTime(started);
        for (int i = 0; i < slices.Count; i++)
        {
            slices[i].Trace(step, duration, objectBytes, failure);
        }
    }

    // The delays are random, so that uploads that failed together do not retry together.
    private Task BackOffAsync(int attempt, CancellationToken stopped)
    {
        TimeSpan ceiling = options.RetryDelayMax / Math.Max(1, 32 >> Math.Min(attempt - 1, 5));
        return Task.Delay(ceiling * (0.5 + (services.Random.NextDouble() / 2)), services.Clock, stopped);
    }
}
