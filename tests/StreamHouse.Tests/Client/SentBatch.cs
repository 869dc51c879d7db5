using System.Text;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Records;

namespace StreamHouse.Tests.Client;

/// <summary>A batch on its way to the engine. If the rig holds it, the test decides its outcome.</summary>
internal sealed class SentBatch(ClientRig rig, ProduceCall call)
{
    private readonly TaskCompletionSource<ProduceOutcome> _answer = new();

    public byte[] Bytes { get; } = call.Batch.ToArray();

    public int Partition => call.Partition;

    public TimeSpan Timeout => call.Timeout;

    public RecordBatchView Header => new(Bytes);

    public Task<ProduceOutcome> Answer => _answer.Task;

    /// <summary>The values of the records as text.</summary>
    public List<string> Values
    {
        get
        {
            List<string> values = [];
            using RecordBatchReader reader = new();
            foreach (ref readonly StreamHouse.Records.Record record in reader.Open(Bytes))
            {
                values.Add(Encoding.UTF8.GetString(record.Value.Span));
            }
            return values;
        }
    }

    /// <summary>Passes the batch to the engine, and keeps the response from the client.</summary>
    public ProduceOutcome Store() => rig.Time.Await(rig.Network.Inner.ProduceAsync(call));

    public void Accept() => Respond(Store());

    public void AcceptAndLoseAnswer()
    {
        Store();
        Lose();
    }

    public void Lose() => Respond(new(FaultyTransport.Lost()));

    public void Refuse(StreamHouseErrorCode code, bool isRetriable = false) =>
        Respond(new(new StreamHouseException(code, $"Refused: {code}.", isRetriable)));

    public void Respond(ProduceOutcome outcome)
    {
        rig.Held.Remove(this);
        _answer.SetResult(outcome);
    }
}
