using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Nodes;

/// <summary>What a command waits for, as the texts of its failures.</summary>
/// <param name="Missing">What has not happened when the time is over.</param>
/// <param name="Hint">What to do then.</param>
internal sealed record NodeGoal(string Missing, string Hint)
{
    /// <summary>What to do if no server responds.</summary>
    public string IfUnreachable { get; init; } = "Pass the address of another server with --addr.";
}

/// <summary>
/// Polls a Raft cluster for one command, and prints the progress. It outlasts elections. If its server stops, as a node does after its leave, it asks
/// the other servers.
/// </summary>
internal sealed class NodeWatch : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan OutageMax = GlobalOptions.DefaultTimeout;

    private readonly StreamHouseClientOptions _options;
    private readonly Terminal _terminal;
    private readonly TimeSpan? _limit;
    private readonly long _began;
    private StreamHouseClient _client;
    private string[]? _others;
    private bool _asksOthers;
    private string? _said;

    /// <param name="options">The server and the login.</param>
    /// <param name="terminal">Receives the progress, and has the clock.</param>
    /// <param name="limit">How long the whole command may wait. Null for no limit.</param>
    public NodeWatch(StreamHouseClientOptions options, Terminal terminal, TimeSpan? limit)
    {
        // A long limit must not make the command wait that long for one silent server.
        _options = options with { CallTimeout = options.CallTimeout < OutageMax ? options.CallTimeout : OutageMax };
        (_terminal, _limit, _began) = (terminal, limit, terminal.Clock.GetTimestamp());
        _client = new StreamHouseClient(_options);
    }

    public NodeGoal Goal { get; set; } = new("The command has not finished", "Run it again.");

    private bool IsOver => _terminal.Clock.GetElapsedTime(_began) >= _limit;

    /// <summary>Returns the next report that has a leader. Other reports are out of date.</summary>
    public async Task<NodesInfo> ReadAsync(CancellationToken ct)
    {
        while (true)
        {
            if (await ListAsync(ct) is { Leader: not null } cluster)
            {
                _others ??= await FindOthersAsync(ct);
                return cluster;
            }
            Say("The cluster has no leader. Waiting for one.");
            await PauseAsync(ct);
        }
    }

    /// <summary>Repeats a change until the cluster accepts or refuses it.</summary>
    public async Task SendAsync(Func<NodeAdmin, Task> change, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                await change(_client.Nodes);
                return;
            }
            catch (StreamHouseException e) when (e.IsRetriable)
            {
                Say($"{e.Message} Trying again.");
            }

            // Only the list tells a missing leader from a missing server, because a change times out for both.
            await PauseAsync(ct);
            await ReadAsync(ct);
        }
    }

    /// <summary>Prints a line of progress, unless it equals the last one.</summary>
    public void Say(string line)
    {
        if (line != _said)
        {
            _terminal.Error.WriteLine(ForeignText.Printable(_said = line));
        }
    }

    /// <summary>Waits for the next poll.</summary>
    /// <exception cref="CommandException">The time is over.</exception>
    public Task PauseAsync(CancellationToken ct) => IsOver
        ? throw new CommandException(ExitCode.Failure, $"{Goal.Missing} after {TimeText.FormatDuration(_limit!.Value)}.", Goal.Hint)
        : Task.Delay(PollInterval, _terminal.Clock, ct);

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private async Task<NodesInfo> ListAsync(CancellationToken ct)
    {
        long? failingSince = null;
        while (true)
        {
            try
            {
                return await _client.Nodes.ListOnceAsync(ct);
            }
            catch (StreamHouseException e) when (e.IsRetriable && e.IsResponse && e.Code != StreamHouseErrorCode.ShuttingDown)
            {
                failingSince = null;
                Say($"{e.Message} Trying again.");
            }
            catch (StreamHouseException e) when (e.IsRetriable)
            {
                failingSince ??= _terminal.Clock.GetTimestamp();
                if (IsOver || _terminal.Clock.GetElapsedTime(failingSince.Value) >= OutageMax)
                {
                    string others = _asksOthers ? ", and no other server responds" : "";
                    throw new CommandException(ExitCode.Unreachable, $"{_options.Addresses[0]} has stopped responding{others}.", Goal.IfUnreachable);
                }
                await AskOthersAsync();
            }
            await PauseAsync(ct);
        }
    }

    private async Task AskOthersAsync()
    {
        if (!_asksOthers && _others is [_, ..])
        {
            Say($"{_options.Addresses[0]} has stopped responding. Asking the other servers.");
            await _client.DisposeAsync();
            (_client, _asksOthers) = (new StreamHouseClient(_options with { Addresses = [.. _options.Addresses, .. _others] }), true);
        }
    }

    private async Task<string[]> FindOthersAsync(CancellationToken ct)
    {
        Uri own = new(_options.Addresses[0]);
        try
        {
            // The scheme must match, because a login that was meant for TLS must not travel in clear text.
            return
            [
                .. (await _client.Admin.DescribeClusterAsync(ct)).Agents.Select(agent => agent.Addresses.GetValueOrDefault("grpc", ""))
                    .Where(address => Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) && uri.Scheme == own.Scheme && uri != own),
            ];
        }
        catch (StreamHouseException)
        {
            // The command works without them.
            return [];
        }
    }
}
