using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Status;

/// <summary><c>streamctl top</c>.</summary>
internal static class TopCommand
{
    private const int TopicsDefault = 10;

    private static readonly TimeSpan IntervalDefault = TimeSpan.FromSeconds(2);

    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Option<TimeSpan?> interval = new("--interval")
        {
            Description = "Time between two tables (default 2s)", HelpName = "DURATION", CustomParser = result => TimeText.ParseDuration(result),
        };
        Option<int?> count = new("--count", "-n")
        {
            Description = "Stop after this many tables", HelpName = "N", CustomParser = NumberText.ParseOptional<int>,
        };
        Option<int?> topics = new("--topics")
        {
            Description = "Number of topics to show (default 10)", HelpName = "N", CustomParser = NumberText.ParseOptional<int>,
        };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "top",
            "Shows the traffic of the fleet, its servers and its busiest topics, with latency and lag, until Ctrl+C",
            "streamctl top",
            "streamctl top --topics 30 --interval 10s",
            "streamctl top --count 1 --output json")
        {
            interval, count, topics, output,
        };
        command.Check(parse => parse.GetValue(count) < 1, "--count must be at least 1.");
        command.Check(parse => parse.GetValue(topics) is < 1 or > 10_000, "--topics must be from 1 to 10000.");
        command.Check(parse => parse.GetValue(interval) > TimeSpan.FromDays(1), "--interval must be a day at most.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            TopScreen screen = new(terminal, parse.GetValue(output));
            try
            {
                while (!await TryShowAsync(client, screen, parse.GetValue(topics) ?? TopicsDefault, ct) || screen.Shown != parse.GetValue(count))
                {
                    await Task.Delay(parse.GetValue(interval) ?? IntervalDefault, terminal.Clock, ct);
                }
            }
            catch (OperationCanceledException) when (ct.IsCancellationRequested)
            {
                // An interrupt is the normal end.
            }
            return ExitCode.Success;
        });
        return command;
    }

    // After the first table, the command outlasts a server that goes away. The client has then told the user.
    private static async Task<bool> TryShowAsync(StreamHouseClient client, TopScreen screen, int topics, CancellationToken ct)
    {
        try
        {
            screen.Show(await client.Insight.GetOverviewAsync(minutes: 0, ct), await client.Insight.GetTopicRatesAsync(limit: topics, ct: ct));
            return true;
        }
        catch (StreamHouseException e) when (e.IsRetriable && screen.Shown > 0)
        {
            return false;
        }
    }
}
