using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>segments</c>, <c>leader_epochs</c> and the offsets of <c>partition_leases</c>.</summary>
internal static class ManifestSql
{
    /// <summary>A late commit of a former leader is judged by the epochs that follow its own, even below the log start.</summary>
    public const long EpochsKept = 100;

    /// <summary>The columns that <see cref="Map"/> reads, of <c>segments s</c> and <c>objects o</c>.</summary>
    public const string Columns =
        """
        s.topic_id, s.partition, s.base_offset, s.end_offset, s.epoch, s.object_id, o.key, o.bytes, s.position, s.length, s.max_timestamp,
        s.records, coalesce(s.committed_at, o.changed_at), s.codecs, s.uncompressed_length, CASE WHEN s.producers IS NULL THEN 0 ELSE 1 END
        """;

    private const string SegmentQuery =
        $"SELECT {Columns} FROM segments s JOIN objects o ON o.id = s.object_id WHERE s.topic_id = @topic AND s.partition = @partition";

    public static List<SegmentRow> List(SqlSession session, TopicPartition partition, long fromOffset, int limit) =>
        session.Query(
            // The first row may start below the offset. Find it by key, to avoid scanning all older rows.
            $"""
            {SegmentQuery} AND s.end_offset > @from AND s.base_offset >= coalesce((SELECT max(b.base_offset) FROM segments b
               WHERE b.topic_id = @topic AND b.partition = @partition AND b.base_offset <= @from), 0)
             ORDER BY s.base_offset LIMIT @limit + 0
            """,
            Map, ("@topic", partition.Topic.Value), ("@partition", partition.Partition), ("@from", fromOffset), ("@limit", limit));

    public static List<SegmentRow> ListPages(SqlSession session, IReadOnlyList<PageStart> starts, int limit) =>
        session.Query(
            // The bounds come first, so that each partition is one range of the key.
            $"""
            WITH pages AS MATERIALIZED (
              SELECT w.t, w.p, w.f,
                     (SELECT max(b.base_offset) FROM segments b WHERE b.topic_id = w.t AND b.partition = w.p AND b.base_offset <= w.f) AS low,
                     (SELECT b.base_offset FROM segments b WHERE b.topic_id = w.t AND b.partition = w.p AND b.base_offset > w.f
                       ORDER BY b.base_offset LIMIT 1 OFFSET @limit - 1) AS high
                FROM {session.Dialect.RowsOf("@rows", ("t", session.Dialect.UuidType), ("p", "integer"), ("f", "bigint"))} AS w)
            SELECT {Columns} FROM pages g CROSS JOIN segments s CROSS JOIN objects o
             WHERE s.topic_id = g.t AND s.partition = g.p AND s.base_offset >= g.low AND s.base_offset < coalesce(g.high, {long.MaxValue})
               AND s.end_offset > g.f AND o.id = s.object_id
            """,
            Map, ("@rows", SqlJson.Write(starts.Select(static start => (start.Partition, start.Offset)))), ("@limit", limit));

    public static Dictionary<TopicPartition, long> ReadBytes(SqlSession session) =>
        session.Query(
            // Cast back, because PostgreSQL sums bigint values into a numeric.
            """
            SELECT s.topic_id, s.partition, CAST(sum(s.length) AS bigint)
              FROM segments s JOIN topics t ON t.id = s.topic_id AND t.deleted_at IS NULL
             GROUP BY s.topic_id, s.partition
            """,
            static row => KeyValuePair.Create(new TopicPartition(new TopicId(row.Guid(0)), row.Int(1)), row.Long(2))).ToDictionary();

    public static ProducerStateSlices? FindProducerState(SqlSession session, TopicPartition partition)
    {
        (string, object?) topic = ("@topic", partition.Topic.Value);
        (string, object?) number = ("@partition", partition.Partition);
        if (session.Query($"{SegmentQuery} ORDER BY s.base_offset DESC LIMIT 1", Map, topic, number) is not [SegmentRow newest])
        {
            return null;
        }
        (string? older, long ownFrom, bool isCut) = session.Query(
            "SELECT state_slices, own_from, verdicts FROM partition_leases WHERE topic_id = @topic AND partition = @partition",
            row => (row.TextOrNull(0), row.Long(1), !row.IsNull(2)), topic, number).FirstOrDefault();
        return new ProducerStateSlices(newest, older is null ? null : [.. StateSlices.Parse(older).Reverse().Select(Find)])
        {
            OwnFrom = ownFrom, IsCut = isCut,
        };

        SegmentRow? Find(long baseOffset) =>
            session.Query($"{SegmentQuery} AND s.base_offset = @base", Map, topic, number, ("@base", baseOffset)).FirstOrDefault();
    }

    public static byte[]? ReadSnapshot(SqlSession session, SegmentRow slice) => session.Query(
        "SELECT producers FROM segments WHERE object_id = @object AND topic_id = @topic AND partition = @partition AND producers IS NOT NULL",
        static row => row.Bytes(0), ("@object", slice.ObjectId), ("@topic", slice.Partition.Topic.Value), ("@partition", slice.Partition.Partition))
        .FirstOrDefault();

    /// <summary>Removes the epochs that have ended below their partition's log start, and at least <see cref="EpochsKept"/> epochs ago.</summary>
    public static void PruneEpochs(SqlSession session, int limit) => session.ExecuteMany(
        "DELETE FROM leader_epochs WHERE topic_id = @topic AND partition = @partition AND epoch = @epoch",
        session.Query(
            """
            SELECT e.topic_id, e.partition, e.epoch FROM partition_leases l CROSS JOIN leader_epochs e
             WHERE l.epoch > @kept AND l.log_start_offset > 0 AND e.topic_id = l.topic_id AND e.partition = l.partition AND e.epoch < (
                   SELECT max(n.epoch) FROM leader_epochs n
                    WHERE n.topic_id = l.topic_id AND n.partition = l.partition AND n.epoch <= l.epoch - @kept AND n.start_offset < l.log_start_offset)
             LIMIT @limit
            """,
            static row => (row.Guid(0), row.Int(1), row.Long(2)), ("@kept", EpochsKept), ("@limit", limit)),
        ["@topic", "@partition", "@epoch"], static (row, values) => (values[0], values[1], values[2]) = row);

    public static List<LeaderEpochRow> ListEpochs(SqlSession session, TopicPartition partition) =>
        session.Query(
            "SELECT epoch, start_offset FROM leader_epochs WHERE topic_id = @topic AND partition = @partition ORDER BY epoch",
            row => new LeaderEpochRow(row.Long(0), row.Long(1)), ("@topic", partition.Topic.Value), ("@partition", partition.Partition));

    public static long? AdvanceLogStart(SqlSession session, TopicPartition partition, Guid holder, long epoch, long logStart) =>
        session.Scalar(
            """
            UPDATE partition_leases SET log_start_offset = CASE
                WHEN @start <= log_start_offset THEN log_start_offset WHEN @start > end_offset THEN end_offset ELSE @start END
             WHERE topic_id = @topic AND partition = @partition AND epoch = @epoch AND holder = @me
            RETURNING log_start_offset
            """,
            ("@start", logStart), ("@topic", partition.Topic.Value), ("@partition", partition.Partition), ("@epoch", epoch), ("@me", holder));

    /// <summary>Adds the rows of an object. A slice without a commit time has that of the object.</summary>
    public static void Insert(SqlSession session, Guid objectId, MergeLevel level, IReadOnlyList<(SliceCommit Slice, long? CommittedAt)> rows) =>
        session.ExecuteMany(
            """
            INSERT INTO segments (
                topic_id, partition, base_offset, end_offset, epoch, object_id, position, length, max_timestamp, records, codecs, uncompressed_length,
                level, committed_at, producers)
            VALUES (
                @topic, @partition, @base, @end, @epoch, @object, @position, @length, @maxTimestamp, @records, @codecs, @uncompressed, @level, @at,
                @producers)
            """,
            rows,
            [
                "@topic", "@partition", "@base", "@end", "@epoch", "@object", "@position", "@length", "@maxTimestamp", "@records", "@codecs",
                "@uncompressed", "@level", "@at", "@producers",
            ],
            (row, values) =>
            {
                SliceCommit slice = row.Slice;
                values[0] = slice.Partition.Topic.Value;
                values[1] = slice.Partition.Partition;
                values[2] = slice.BaseOffset;
                values[3] = slice.EndOffset;
                values[4] = slice.Epoch;
                values[5] = objectId;
                values[6] = slice.Position;
                values[7] = slice.Length;
                values[8] = slice.MaxTimestamp;
                values[9] = slice.Records;
                values[10] = slice.Compression?.CodecBits;
                values[11] = slice.Compression?.UncompressedLength;
                values[12] = (int)level;
                values[13] = row.CommittedAt;
                values[14] = slice.Producers;
            });

    public static SegmentRow Map(SqlRow row) => new(
        new TopicPartition(new TopicId(row.Guid(0)), row.Int(1)), row.Long(2), row.Long(3), row.Long(4), row.Guid(5), row.Text(6), row.Long(7),
        row.Long(8), row.Long(9), row.Long(10), row.Long(11), DateTimeOffset.FromUnixTimeMilliseconds(row.Long(12)))
    {
        Compression = row.IsNull(13) ? null : new SliceCompression(row.Int(13), row.Long(14)),
        ByReference = row.Int(15) == 1,
    };
}
