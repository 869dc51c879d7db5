using System.Text.Json.Nodes;
using StreamHouse.IntegrationTests.Audits;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>
/// An idempotent producer of a Kafka client in its own process. It writes numbered records to all partitions of a topic until it is stopped.
/// </summary>
internal sealed class Flood : IAsyncDisposable
{
    /// <summary>The delivery timeout of a producer that must not give up.</summary>
    public static readonly TimeSpan Never = TimeSpan.FromMinutes(10);

    /// <summary>The pause after each burst of records. Only the long run has the processor time for the full load.</summary>
    private static readonly int PauseMs = Tier.IsLong ? 30 : 90;

    private static readonly int BurstRecords = Tier.IsLong ? 50 : 20;

    private readonly ClientProcess _process;
    private readonly AuditLedger _ledger;
    private readonly int _number;
    private readonly string _topic;
    private readonly bool _mayGiveUp;
    private readonly Task _reading;

    private Flood(ClientProcess process, AuditLedger ledger, int number, string topic, bool mayGiveUp)
    {
        _process = process;
        _ledger = ledger;
        _number = number;
        _topic = topic;
        _mayGiveUp = mayGiveUp;
        _reading = ReadAsync();
    }

    /// <summary>Starts the producer.</summary>
    /// <param name="client">The client's process, disposed with the producer.</param>
    /// <param name="ledger">Takes the acknowledgements.</param>
    /// <param name="number">The producer's number, unique in the ledger. It selects batching and compression.</param>
    /// <param name="topic">The topic to write to.</param>
    /// <param name="partitions">The topic's number of partitions.</param>
    /// <param name="timeout">When the producer gives up a record. With <see cref="Never"/>, giving up is a violation.</param>
    public static async Task<Flood> StartAsync(
        ClientProcess client, AuditLedger ledger, int number, string topic, int partitions, TimeSpan timeout)
    {
        string[] codecs = ["none", "lz4", "gzip", "snappy", "zstd"];
        Flood flood = new(client, ledger, number, topic, timeout < Never);
        await flood._process.SendAsync(new JsonObject
        {
            ["op"] = "flood",
            ["topic"] = topic,
            ["partitions"] = partitions,
            ["producer"] = number,
            ["codec"] = codecs[number % codecs.Length],
            ["linger"] = number % 3 * 5,
            ["timeout"] = (long)timeout.TotalMilliseconds,
            ["pause"] = PauseMs,
            ["burst"] = BurstRecords,
        });
        return flood;
    }

    /// <summary>Identifies a record by its value.</summary>
    /// <exception cref="InvalidDataException">The bytes differ from those written.</exception>
    public static AuditRecord Identify(string value)
    {
        string[] parts = value.Split(':');
        AuditRecord record = new(
            int.Parse(parts[0], System.Globalization.CultureInfo.InvariantCulture), int.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture));
        return parts[2] == new string('x', record.Sequence % 300) ? record : throw new InvalidDataException($"{record} has other bytes than it was written with.");
    }

    /// <summary>Stops the producer. Waits until every record is acknowledged or given up.</summary>
    public async Task StopAsync()
    {
        await _process.SendAsync(new JsonObject { ["op"] = "stop" });
        await _reading;
        await _process.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        await _reading;
    }

    private async Task ReadAsync()
    {
        while (await _process.TryReadAsync() is { } line)
        {
            switch ((string?)line["event"])
            {
                case "acked":
                    foreach (JsonNode? record in line["records"]!.AsArray())
                    {
                        AuditPartition at = new(_topic, (int)record![0]!);
                        AuditRecord acknowledged = new(_number, (int)record[1]!);
                        if (record[2] is { } offset)
                        {
                            _ledger.Acknowledge(at, (long)offset, acknowledged);
                        }
                        else
                        {
                            _ledger.AcknowledgeWithoutOffset(at, acknowledged);
                        }
                    }
                    break;
                case "refused":
                    _ledger.GiveUp();
                    if (!_mayGiveUp || (bool)line["isFatal"]! || (string)line["code"]! is not ("_MSG_TIMED_OUT" or "_PURGE_INFLIGHT" or "_PURGE_QUEUE"))
                    {
                        _ledger.Fault($"Producer {_number} to {_topic} was refused: {line.ToJsonString()}");
                    }
                    break;
                case "stopped":
                    if ((int)line["unacknowledged"]! > 0)
                    {
                        _ledger.Fault(
                            $"Producer {_number} to {_topic} has {line["unacknowledged"]} records that were neither acknowledged nor refused. "
                            + $"Its log:\n{_process.Complaints()}");
                    }
                    return;
                default:
                    // The driver stops after an exception, for example because the producer has failed for good.
                    _ledger.Fault($"Producer {_number} to {_topic}: {line.ToJsonString()}");
                    return;
            }
        }
    }
}
