using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using StreamHouse.Kafka;
using StreamHouse.KafkaCodec;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Security;

namespace StreamHouse.IntegrationTests.Kafka.Golden;

/// <summary>A difference with the step that showed it.</summary>
internal sealed record StepDifference(RecordedSequence Sequence, int Step, ResponseDifference Difference)
{
    public string Api => Sequence.Steps[Step - 1].Api;

    public override string ToString() =>
        $"{Sequence.Name}, step {Step}, {Api} v{Sequence.Steps[Step - 1].Version} {Difference.Path}: Kafka {Difference.Kafka}, here {Difference.Here}";
}

/// <summary>Plays one sequence against a server.</summary>
internal sealed class SequencePlayer(IPEndPoint server, IReadOnlyDictionary<string, ApiSchema> schemas, AcceptedDifferences accepted, string prefix) : IDisposable
{
    private const string Closed = "closed";
    private const string Silent = "silent";

    // The server must have seen a request before the next one goes out on another connection. Nothing shows when it has.
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PollTime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, (RawClient Client, Queue<int> Pending)> _connections = [];
    private readonly RunNames _names = new(prefix);
    private int _correlationId;

    /// <summary>Plays all steps. Stops after an unaccepted difference, unless the steps are independent.</summary>
    /// <returns>The differences that are not accepted.</returns>
    public async Task<List<StepDifference>> PlayAsync(RecordedSequence sequence)
    {
        List<StepDifference> found = [];
        for (int i = 0; i < sequence.Steps.Count && (found.Count == 0 || sequence.HasIndependentSteps); i++)
        {
            RecordedStep step = sequence.Steps[i];
            RecordedStep? next = i + 1 < sequence.Steps.Count ? sequence.Steps[i + 1] : null;
            long began = Stopwatch.GetTimestamp();
            found.AddRange(await Eventually.ValueAsync(
                async () => (await PlayAsync(step, next)).ConvertAll(d => new StepDifference(sequence, i + 1, d)).FindAll(d => !accepted.Contains(d)),
                differences => differences.Count == 0 || !step.IsPolled || Stopwatch.GetElapsedTime(began) > PollTime));
        }
        return found;
    }

    public void Dispose()
    {
        foreach ((RawClient client, _) in _connections.Values)
        {
            client.Dispose();
        }
    }

    private async Task<List<ResponseDifference>> PlayAsync(RecordedStep step, RecordedStep? next)
    {
        if (step.PauseMs is { } pause)
        {
            await RealTime.PassAsync(pause);
            return [];
        }
        if (step.Closes)
        {
            _connections[step.Connection].Client.Dispose();
            _connections.Remove(step.Connection);
            return [];
        }
        if (step.Raw is { } raw)
        {
            // All recorded messages of this kind are refused.
            await SendAsync(step, [0, 0, 0, checked((byte)raw.Length), .. _names.ToBytes(raw)]);
            return Compare(step, null, (await ReceiveAsync(step, schemas["SaslAuthenticate"])).State);
        }
        if (!schemas.TryGetValue(step.Api, out ApiSchema? api))
        {
            return [new ResponseDifference("", "answered", "an API without a schema")];
        }
        if (step.Version > api.Versions.Max && step.Kind == ResponseKind.Compare && step.Api != "ApiVersions")
        {
            return [new ResponseDifference("", "answered", "a version without a schema")];
        }
        if (step.Kind is ResponseKind.Later or ResponseKind.None)
        {
            await RequestAsync();
            _ = step.Kind == ResponseKind.None ? _connections[step.Connection].Pending.Dequeue() : 0;
            await (step.NeedsHeadStart(next) ? RealTime.PassAsync(HeadStart) : Task.CompletedTask);
            return [];
        }
        (WireStruct? response, string state) = await Eventually.ValueAsync(
            async () =>
            {
                await RequestAsync();
                return await ReceiveAsync(step, api);
            },
            answer => !step.IsRepeated || !IsEndingTransaction(answer.Response));
        return Compare(step, response, state);

        Task RequestAsync() =>
            step.Body is { } body ? SendAsync(step, new RequestWriter(_names, api, step.Version).Write(++_correlationId, body)) : Task.CompletedTask;
    }

    private List<ResponseDifference> Compare(RecordedStep step, WireStruct? response, string state)
    {
        if (step.Kind == ResponseKind.Closed)
        {
            return state == Closed ? [] : [new ResponseDifference("", Closed, state)];
        }
        if (response is null)
        {
            return [new ResponseDifference("", "answered", state)];
        }
        return step.Kind == ResponseKind.Compare ? new ResponseComparer(_names).Compare(step.Expected, ResponseScope.Of(step, response, _names)) : [];
    }

    private async Task SendAsync(RecordedStep step, byte[] frame)
    {
        if (!_connections.TryGetValue(step.Connection, out (RawClient Client, Queue<int> Pending) open))
        {
            open = (await RawClient.ConnectAsync(server), new Queue<int>());
            _connections.Add(step.Connection, open);
            if (step.User is { } user)
            {
                await open.Client.LogInAsync(_names.ToText(user), $"{user.TrimStart('@')}-secret", step.Mechanism);
            }
        }
        open.Pending.Enqueue(_correlationId);
        try
        {
            await open.Client.SendAsync(frame);
        }
        catch (IOException)
        {
            // The server has closed the connection. Reading the response shows that.
        }
    }

    private async Task<(WireStruct? Response, string State)> ReceiveAsync(RecordedStep step, ApiSchema api)
    {
        (RawClient client, Queue<int> pending) = _connections[step.Connection];
        string state = Closed;
        try
        {
            if (await client.ReceiveFrameAsync() is { } frame)
            {
                WireStruct response = new ResponseReader(api, step.Version).Read(frame, out int correlationId);
                correlationId.ShouldBe(pending.Dequeue(), "responses must come in the order of the requests");
                Save(step, response);
                return (response, "answered");
            }
        }
        catch (IOException e) when (e.InnerException is SocketException)
        {
            // A reset also closes the connection.
        }
        catch (OperationCanceledException)
        {
            state = Silent;
        }
        catch (KafkaFormatException e)
        {
            state = $"malformed: {e.Message}";
        }
        client.Dispose();
        _connections.Remove(step.Connection);
        return (null, state);
    }

    private void Save(RecordedStep step, WireStruct response)
    {
        if (response["ErrorCode"] is null or 0L || step.Api == "JoinGroup")
        {
            foreach ((string symbol, string field) in step.Saved)
            {
                string name = string.Concat(field[1..].Split('_').Select(w => char.ToUpperInvariant(w[0]) + w[1..]));
                _names.Save(symbol, field, response[name] ?? throw new InvalidDataException($"{step.Api} has no field {name}."));
            }
        }
        SaveTopicIds(response);
    }

    private void SaveTopicIds(object? value)
    {
        if (value is WireStruct part)
        {
            if (part["Name"] is string topic && part["TopicId"] is string id)
            {
                _names.SaveTopicId(topic, id);
            }
            part.Fields.ForEach(f => SaveTopicIds(f.Value));
        }
        (value as List<object?>)?.ForEach(SaveTopicIds);
    }

    private static bool IsEndingTransaction(object? value) => value switch
    {
        WireStruct part => part.Fields.Exists(f => (f.Key == "ErrorCode" && f.Value is (long)KafkaErrorCode.ConcurrentTransactions)
            || (f.Key == "TransactionState" && f.Value is string state && state.StartsWith("Prepare", StringComparison.Ordinal)) || IsEndingTransaction(f.Value)),
        List<object?> list => list.Exists(IsEndingTransaction),
        _ => false,
    };
}
