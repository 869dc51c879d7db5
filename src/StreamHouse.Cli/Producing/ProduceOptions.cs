using System.CommandLine;
using System.CommandLine.Parsing;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Cli.Producing;

/// <summary>Options of <c>produce</c>. <c>bench produce</c> shares some.</summary>
internal static class ProduceOptions
{
    public static Option<ProducerAcks> Acks() => new("--acks")
    {
        Description = "When a record is acknowledged: all (with the topic's durability), leader (in memory) or none (not at all)",
        HelpName = "all|leader|none",
        CustomParser = ParseAcks,
    };

    public static Option<CompressionCodec> Compression() => new("--compression", "-z")
    {
        Description = "Compression of the batches",
        HelpName = "none|gzip|snappy|lz4|zstd",
        CustomParser = ParseCompression,
    };

    public static Option<KeyHash?> Partitioner() => PartitionerOption.Create("the topic's setting");

    public static Option<InputFormat?> Input() => new("--input", "-i")
    {
        Description = "What a line is: text (default), json (a whole record, as 'consume -o json' writes it), or raw (any bytes, also none)",
        HelpName = "text|json|raw",
        CustomParser = result => result.Read(text => text.All(char.IsAsciiLetter) && Enum.TryParse(text, ignoreCase: true, out InputFormat format)
            ? format : throw new FormatException($"--input must be text, json or raw, not '{text}'.")),
    };

    private static ProducerAcks ParseAcks(ArgumentResult result)
    {
        switch (result.Tokens[0].Value.ToLowerInvariant())
        {
            case "all" or "-1":
                return ProducerAcks.All;
            case "leader" or "1":
                return ProducerAcks.Leader;
            case "none" or "0":
                return ProducerAcks.None;
            default:
                result.AddError($"--acks must be all, leader or none, not '{result.Tokens[0].Value}'.");
                return default;
        }
    }

    private static CompressionCodec ParseCompression(ArgumentResult result)
    {
        switch (result.Tokens[0].Value.ToLowerInvariant())
        {
            case "none":
                return CompressionCodec.None;
            case "gzip":
                return CompressionCodec.Gzip;
            case "snappy":
                return CompressionCodec.Snappy;
            case "lz4":
                return CompressionCodec.Lz4;
            case "zstd":
                return CompressionCodec.Zstd;
            default:
                result.AddError($"--compression must be none, gzip, snappy, lz4 or zstd, not '{result.Tokens[0].Value}'.");
                return default;
        }
    }
}
