using System.Globalization;
using System.Text;
using StreamHouse.Broker.Segments;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Cli.Segments;

/// <summary>Writes the report about a segment as text or JSON.</summary>
internal static class SegmentReportWriter
{
    private static readonly CultureInfo Culture = CultureInfo.InvariantCulture;

    /// <summary>Writes a report.</summary>
    /// <param name="terminal">Receives the text.</param>
    /// <param name="format">Plain text or JSON.</param>
    /// <param name="report">The report.</param>
    /// <param name="hasDetails">True includes index entries, producers and batches.</param>
    public static void Write(Terminal terminal, OutputFormat format, SegmentReport report, bool hasDetails)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, JsonOf(report, hasDetails));
            return;
        }
        StringBuilder text = new();
        text.Append(Culture, $"file         {report.Key}, {report.Bytes} bytes\n");
        if (report.Header is { } header)
        {
            text.Append(Culture, $"object       {header.ObjectId}\ncluster      {header.ClusterId}\nincarnation  {header.Incarnation}\n");
            text.Append(Culture, $"created      {TimeText.Format(header.Created.ToUnixTimeMilliseconds())}\n");
        }
        text.Append(Culture, $"slices       {report.Slices.Count}\n");
        Output.Text(terminal, text.ToString());
        foreach (SliceReport slice in report.Slices)
        {
            WriteSlice(terminal, slice, hasDetails);
        }
        Output.Text(
            terminal,
            report.Problems.Count == 0 ? "\nEvery checksum matches.\n" : "\nProblems:\n" + string.Concat(report.Problems.Select(p => $"  {p}\n")));
    }

    private static void WriteSlice(Terminal terminal, SliceReport report, bool hasDetails)
    {
        SegmentSlice slice = report.Slice;
        StringBuilder text = new();
        text.Append(Culture, $"\nslice {slice.TopicName}/{slice.Partition.Partition} (topic id {slice.Partition.Topic})\n");
        text.Append(Culture, $"  offsets    {slice.BaseOffset} to {slice.EndOffset} (exclusive), {Plural.Of(slice.Records, "record")}\n");
        text.Append(Culture, $"  log start  {slice.LogStartOffset}\n");
        text.Append(Culture, $"  bytes      {slice.Length} at {slice.Position}, crc {slice.Crc:x8} {Verdict(report.CrcMatches)}\n");
        string epochs = string.Join(", ", slice.BatchEpochs.Select(e => $"{e.Epoch} from {e.StartOffset}"));
        text.Append(Culture, $"  epoch      committed in {slice.Epoch}; batches {epochs}\n");
        text.Append(Culture, $"  newest     {TimeText.Format(slice.MaxTimestamp)}\n");
        text.Append(Culture, $"  index      {Plural.Of(slice.IndexEntries, "entry", "entries")} at {slice.IndexPosition}\n");
        string producers = report.Producers is { } known ? known.Producers.Count.ToString(Culture) : "damaged";
        text.Append(Culture, $"  producers  {producers}, {slice.SnapshotLength} bytes at {slice.SnapshotPosition}\n");
        text.Append(Culture, $"  batches    {report.Batches.Count}\n");
        Output.Text(terminal, text.ToString());
        if (!hasDetails)
        {
            return;
        }
        if (report.Index.Count > 0)
        {
            Output.Text(terminal, "  index\n");
            Output.Table(terminal, ["    ", ">OFFSET", ">POSITION", "NEWEST"], report.Index.Select(e => new[]
            {
                "", Text(slice.BaseOffset + e.OffsetDelta), Text(slice.Position + e.Position), TimeText.Format(e.MaxTimestamp),
            }));
        }
        if (report.Producers is { Producers.Count: > 0 } snapshot)
        {
            Output.Text(terminal, "  producers\n");
            Output.Table(terminal, ["    ", ">ID", ">EPOCH", "LAST SEQUENCES"], snapshot.Producers.Select(p => new[]
            {
                "", Text(p.ProducerId), Text(p.Epoch), string.Join(", ", p.Batches.Select(b => $"{b.FirstSequence}-{b.LastSequence}@{b.BaseOffset}")),
            }));
        }
        Output.Text(terminal, "  batches\n");
        Output.Table(
            terminal,
            ["    ", ">POSITION", ">BYTES", ">OFFSET", ">RECORDS", ">EPOCH", "CODEC", "NEWEST", ">PRODUCER", ">SEQUENCE", "CRC"],
            report.Batches.Select(b => new[]
            {
                "", Text(b.Position), Text(b.Bytes), Text(b.BaseOffset), Text(b.Records), Text(b.LeaderEpoch),
                    CodecName(b), TimeText.Format(b.MaxTimestamp),
                b.ProducerId < 0 ? "-" : $"{b.ProducerId}:{b.ProducerEpoch}", b.BaseSequence < 0 ? "-" : Text(b.BaseSequence), Verdict(b.CrcMatches),
            }));
    }

    private static OrderedDictionary<string, object?> JsonOf(SegmentReport report, bool hasDetails) => JsonOutput.Join(
        new { File = report.Key, report.Bytes, IsWhole = report.Problems.Count == 0, report.Problems },
        report.Header is { } h
            ? new { Header = new { h.ObjectId, h.ClusterId, h.Incarnation, CreatedMs = h.Created.ToUnixTimeMilliseconds() } }
            : null,
        new { Slices = report.Slices.Select(slice => JsonOutput.Join(JsonOf(slice, slice.Slice), hasDetails ? DetailsOf(slice) : null)) });

    private static object JsonOf(SliceReport report, SegmentSlice slice) => new
    {
        Topic = slice.TopicName, TopicId = slice.Partition.Topic.ToString(), slice.Partition.Partition,
        slice.Epoch, slice.BaseOffset, slice.EndOffset, slice.LogStartOffset, slice.Records, MaxTimestampMs = slice.MaxTimestamp,
        slice.Position, slice.Length, report.CrcMatches, BatchCount = report.Batches.Count,
        BatchEpochs = slice.BatchEpochs.Select(e => new { e.Epoch, e.StartOffset }),
    };

    private static object DetailsOf(SliceReport report) => new
    {
        Index = report.Index.Select(e => new
        {
            Offset = report.Slice.BaseOffset + e.OffsetDelta, Position = report.Slice.Position + e.Position, MaxTimestampMs = e.MaxTimestamp,
        }),
        Producers = (report.Producers?.Producers ?? []).Select(p => new
        {
            Id = p.ProducerId, p.Epoch, Batches = p.Batches.Select(b => new { b.FirstSequence, b.LastSequence, b.BaseOffset, b.TimestampMs }),
        }),
        Batches = report.Batches.Select(b => new
        {
            b.Position, b.Bytes, b.BaseOffset, b.NextOffset, b.LeaderEpoch, b.Records, Codec = CodecName(b),
            BaseTimestampMs = b.BaseTimestamp, MaxTimestampMs = b.MaxTimestamp, b.ProducerId, b.ProducerEpoch, b.BaseSequence, b.CrcMatches,
        }),
    };

    private static string CodecName(BatchReport batch) => batch.Codec.ToString().ToLowerInvariant();

    private static string Verdict(bool matches) => matches ? "ok" : "WRONG";

    private static string Text(long number) => number.ToString(Culture);
}
