using StreamHouse.Simulation.Checkers;

namespace StreamHouse.Simulation.Actors;

/// <summary>The client library that a simulated producer behaves like.</summary>
internal enum ProducerClient
{
    /// <summary>librdkafka 2.0 to 2.2.</summary>
    Librdkafka20,

    /// <summary>librdkafka since 2.3.</summary>
    Librdkafka23,

    /// <summary>Kafka's own client for Java.</summary>
    Java,

    /// <summary>kafkajs 2.2. It has one batch in flight.</summary>
    KafkaJs,
}

/// <summary>
/// The identity of an idempotent producer, and what its client does when the server refuses a sequence: it takes a new epoch and sends everything again,
/// or stops for good. This follows the sources of the clients.
/// </summary>
internal sealed class ProducerSequences(string name, ProducerClient client)
{
    // librdkafka's idea of the sequence that the server acknowledges next.
    private int _expected;
    private bool _needsNewEpoch;

    /// <summary>The producer id, or -1 while it has none.</summary>
    public long Id { get; set; } = -1;

    public short Epoch { get; private set; }

    /// <summary>Sequence of the next record.</summary>
    public int NextSequence { get; set; }

    /// <summary>Whether an acknowledgement counts for all earlier batches, too. librdkafka reports those as delivered and never sends them again.</summary>
    public bool AcknowledgesEarlier => client is ProducerClient.Librdkafka20 or ProducerClient.Librdkafka23;

    /// <summary>The most batches in flight, if the application allows <paramref name="configured"/>.</summary>
    public int InFlightMax(int configured) => client == ProducerClient.KafkaJs ? 1 : configured;

    public void Succeeded(MadeBatch batch) => _expected = batch.NextSequence;

    /// <summary>The batch may be stored: it had no answer in time.</summary>
    public void MayBeStored(MadeBatch batch) => _expected = client == ProducerClient.Librdkafka20 ? batch.NextSequence : _expected;

    /// <summary>The server says that the batch leaves a gap.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="isOldest">Whether all earlier batches are acknowledged.</param>
    /// <exception cref="InvariantException">The client stops for good, or drops the batch and passes the error to its application.</exception>
    public void OutOfOrder(MadeBatch batch, bool isOldest)
    {
        if (client == ProducerClient.KafkaJs)
        {
            throw new InvariantException($"{name} drops a batch: sequence {batch.Sequence} is out of order.");
        }
        if (client != ProducerClient.Java && batch.Sequence <= _expected)
        {
            throw new InvariantException($"{name} stops for good: sequence {batch.Sequence} is out of order, {_expected} was expected.");
        }
        _needsNewEpoch |= isOldest || client != ProducerClient.Java;
    }

    /// <summary>Begins a new epoch if one is needed. Call it with nothing in flight.</summary>
    /// <param name="open">The batches that are not acknowledged, in order.</param>
    /// <param name="replace">Called for each batch, with its index and the batch under the new epoch.</param>
    public void Renew(IReadOnlyList<MadeBatch> open, Action<int, MadeBatch> replace)
    {
        if (!_needsNewEpoch)
        {
            return;
        }
        (_needsNewEpoch, _expected, NextSequence) = (false, 0, 0);
        Epoch++;
        for (int i = 0; i < open.Count; i++)
        {
            MadeBatch renewed = open[i].With(Epoch, NextSequence);
            NextSequence = renewed.NextSequence;
            replace(i, renewed);
        }
    }
}
