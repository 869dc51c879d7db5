using Google.Protobuf;
using Riok.Mapperly.Abstractions;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.Peer.V1;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;
using AppendRequest = StreamHouse.Rpc.Peer.V1.AppendRequest;

namespace StreamHouse.Hosting.Peers;

/// <summary>Converts between the engine's types and the messages between servers.</summary>
[Mapper(RequiredMappingStrategy = RequiredMappingStrategy.Target, AllowNullPropertyAssignment = false)]
internal static partial class PeerMessages
{
    public static PartitionId Of(TopicPartition partition) => new()
    {
        TopicId = Bytes(partition.Topic.Value), Partition = partition.Partition,
    };

    public static TopicPartition Of(PartitionId? partition) => partition is null
        ? throw new MalformedMessageException("The message names no partition.") : new(new TopicId(IdOf(partition.TopicId)), partition.Partition);

    public static Guid IdOf(ByteString bytes) =>
        bytes.Length == 16 ? new(bytes.Span, bigEndian: true) : throw new MalformedMessageException($"An id has {bytes.Length} bytes instead of 16.");

    public static AppendRequest Of(in PeerAppend append, ByteString sender, ulong correlation)
    {
        AppendRequest request = new()
        {
            Correlation = correlation,
            Sender = sender,
            Partition = Of(append.Request.Partition),
            Acks = (int)append.Request.Acks,
            Attempt = append.Attempt,
            Position = append.Position,
            LeaderEpoch = append.Epoch,
            Traceparent = append.Request.Hop?.TraceParent ?? "",
            Tracestate = append.Request.Hop?.TraceState ?? "",
            Batch = UnsafeByteOperations.UnsafeWrap(append.Request.Batch.Memory),
        };
        if (append.Reference is { } stored)
        {
            request.Reference = new AppendRequest.Types.Reference
            {
                ObjectId = Bytes(stored.ObjectId), ObjectBytes = stored.ObjectBytes, Position = stored.Position, StoredAtMs = stored.StoredAtMs,
                UncompressedBytes = stored.UncompressedBytes,
            };
        }
        if (append.Request.Transaction is { } claim)
        {
            request.Transaction = new AppendRequest.Types.Transaction { TransactionalId = claim.TransactionalId, AddsPartition = claim.AddsPartition };
        }
        if (append.Request.LateProducerId is { } late)
        {
            request.LateProducerId = late;
        }
        if (append.Missing is { } missing)
        {
            request.MissingSequence = missing.Sequence;
            request.MissingError = (ErrorCode)(int)missing.Refusal.Error;
            request.MissingMessage = missing.Refusal.Message ?? "";
        }
        return request;
    }

    public static PeerAppend Of(IncomingAppend append) => new(
        new Contracts.Partitions.AppendRequest(Of(append.Message.Partition), append.Batch, (Contracts.Partitions.Acks)append.Message.Acks)
        {
            Hop = append.Message.Traceparent.Length == 0 ? null : new RemoteSpan(append.Message.Traceparent, append.Message.Tracestate),
            Transaction = append.Message.Transaction is { } claim ? new TransactionClaim(claim.TransactionalId, claim.AddsPartition) : null,
            LateProducerId = append.Message.HasLateProducerId ? append.Message.LateProducerId : null,
        },
        append.Message.Attempt, append.Message.Position,
        append.Message.HasMissingSequence
            ? new RefusedBatch(
                append.Message.MissingSequence,
                AppendResult.Refused((BrokerErrorCode)(int)append.Message.MissingError, append.Message.MissingMessage))
            : null)
    {
        Epoch = append.Message.LeaderEpoch,
        Reference = append.Message.Reference is { } stored
            ? new SliceReference(IdOf(stored.ObjectId), stored.ObjectBytes, stored.Position, stored.UncompressedBytes) { StoredAtMs = stored.StoredAtMs }
            : null,
    };

    public static AppendResponse Of(in AppendResult result, ulong correlation)
    {
        AppendSteps steps = result.Timing?.Steps ?? default;
        AppendResponse response = new()
        {
            Correlation = correlation,
            Error = (ErrorCode)(int)result.Error,
            Message = result.Message ?? "",
            BaseOffset = result.BaseOffset,
            RecordCount = result.RecordCount,
            LogAppendTimeMs = result.LogAppendTimeMs,
            LogStartOffset = result.LogStartOffset,
            LeaderEpoch = result.LeaderEpoch,
            Durability = (int)result.Durability,
            UploadMicroseconds = steps.Upload,
            CommitMicroseconds = steps.Commit,
        };
        foreach (Contracts.Partitions.InvalidRecord record in result.InvalidRecords ?? [])
        {
            response.InvalidRecords.Add(new AppendResponse.Types.InvalidRecord { Index = record.Index, Message = record.Message });
        }
        return response;
    }

    public static AppendResult Of(AppendResponse response) => new(
        (BrokerErrorCode)(int)response.Error, response.Message.Length > 0 ? response.Message : null, response.BaseOffset, response.RecordCount,
        response.LogAppendTimeMs, response.LogStartOffset, response.LeaderEpoch, (AckDurability)response.Durability)
    {
        InvalidRecords = response.InvalidRecords.Count == 0 ? null
            : [.. response.InvalidRecords.Select(r => new Contracts.Partitions.InvalidRecord(r.Index, r.Message))],
    };

    public static AwaitNewsResponse.Types.Marks Of(PartitionNews news)
    {
        PartitionStatus status = news.Status;
        AwaitNewsResponse.Types.Marks marks = new()
        {
            Partition = Of(status.Partition), IsLed = status.Online, LeaderEpoch = status.LeaderEpoch, LogStartOffset = status.LogStartOffset,
            EndOffset = status.HighWatermark, AcknowledgedEndOffset = status.LogEndOffset, AbortedEndOffset = status.AbortedEndOffset,
            TieredEndOffset = status.TieredEndOffset, TailBytes = status.TailBytes,
        };
        if (status.FirstOpenOffset is { } open)
        {
            marks.FirstOpenOffset = open;
        }
        marks.Slices.AddRange(news.Slices.Select(s => new AwaitNewsResponse.Types.Slice
        {
            BaseOffset = s.BaseOffset, EndOffset = s.EndOffset, LeaderEpoch = s.Epoch,
            ObjectId = Bytes(s.ObjectId), ObjectKey = s.Key, ObjectBytes = s.ObjectBytes,
            Position = s.Position, Length = s.Length, MaxTimestampMs = s.MaxTimestamp, Records = s.Records,
            CommittedAtMs = s.CommittedAt.ToUnixTimeMilliseconds(), ByReference = s.ByReference,
        }));
        return marks;
    }

    public static PartitionNews Of(AwaitNewsResponse.Types.Marks marks)
    {
        TopicPartition partition = Of(marks.Partition);
        return new PartitionNews(
            new PartitionStatus(
                partition, marks.LeaderEpoch, marks.LogStartOffset, marks.HasTieredEndOffset ? marks.TieredEndOffset : marks.EndOffset,
                marks.EndOffset, marks.AcknowledgedEndOffset, marks.TailBytes, marks.IsLed)
            {
                FirstOpenOffset = marks.HasFirstOpenOffset ? marks.FirstOpenOffset : null, AbortedEndOffset = marks.AbortedEndOffset,
            },
            [
                .. marks.Slices.Select(s => new SegmentRow(
                    partition, s.BaseOffset, s.EndOffset, s.LeaderEpoch, IdOf(s.ObjectId), s.ObjectKey, s.ObjectBytes,
                    s.Position, s.Length, s.MaxTimestampMs,
                    s.Records, DateTimeOffset.FromUnixTimeMilliseconds(s.CommittedAtMs)) { ByReference = s.ByReference }),
            ]);
    }

    public static partial ListProducersResponse.Types.Producer Of(ProducerEntry entry);

    public static ProducerEntry Of(ListProducersResponse.Types.Producer producer) => new(
        producer.ProducerId, (short)producer.Epoch,
        [.. producer.Batches.Select(b => new ProducedBatch(b.FirstSequence, b.LastSequence, b.BaseOffset, b.TimestampMs))])
    {
        Marker = producer.Marker is { } marker ? new WrittenMarker(marker.Number, marker.Offset, marker.TimestampMs) : null,
        OpenOffset = producer.HasOpenOffset ? producer.OpenOffset : null,
    };

    public static partial ClaimRequest Of(PartitionClaim claim);

    public static partial PartitionClaim Of(ClaimRequest request);

    public static WriteMarkerRequest Of(TopicPartition partition, TransactionMarker marker) => new()
    {
        Partition = Of(partition), ProducerId = marker.ProducerId, ProducerEpoch = marker.ProducerEpoch, IsCommit = marker.IsCommit, Number = marker.Number,
    };

    public static partial TransactionMarker Of(WriteMarkerRequest request);

    private static ByteString Bytes(Guid id) => ByteString.CopyFrom(id.ToByteArray(bigEndian: true));
}
