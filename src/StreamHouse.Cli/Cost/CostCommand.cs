using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Administration;

namespace StreamHouse.Cli.Cost;

/// <summary><c>streamctl cost</c>.</summary>
internal static class CostCommand
{
    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Option<OutputFormat> output = Output.Option();
        Option<int> hours = new("--hours")
        {
            Description = "Full hours to count, besides the current one: 1 to 744",
            DefaultValueFactory = _ => 24,
            CustomParser = NumberText.Parse<int>,
        };
        HelpfulCommand command = new(
            "cost", "Shows what each topic costs: requests, storage, traffic between zones", "streamctl cost", "streamctl cost --hours 168 -o json")
        {
            hours, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            CostInfo cost = await client.Admin.GetCostAsync(parse.GetValue(hours), ct);
            if (parse.GetValue(output) == OutputFormat.Json)
            {
                // The period has its times with an offset, as over HTTP.
                Output.Json(terminal, JsonSerializer.SerializeToNode(cost, AnswerJson.NewOptions()));
            }
            else
            {
                WriteText(terminal, cost);
            }
            return ExitCode.Success;
        });
        return command;
    }

    private static void WriteText(Terminal terminal, CostInfo cost)
    {
        string unit = cost.Currency;
        Output.Table(
            terminal,
            ["TOPIC", ">PUTS", ">GETS", ">STORED", ">CROSS-ZONE", $">{unit} REQUESTS", $">{unit} STORAGE", $">{unit} TRAFFIC", $">{unit} TOTAL"],
            cost.Topics.Select(t => new[]
            {
                t.Topic, Count(t.Puts), Count(t.Gets), ByteText.Format(t.StoredBytes), ByteText.Format(t.CrossZoneBytes),
                Money(t.Monthly.Puts + t.Monthly.Gets), Money(t.Monthly.Storage), Money(t.Monthly.CrossZone), Money(t.Monthly.Total),
            }));
        Output.Text(
            terminal,
            $"\nThe counts are of the last {TimeText.FormatDuration(cost.To - cost.From)}. "
            + $"The amounts are for 30 days at that rate: {Money(cost.MonthlyTotal)} {unit} in all.\n");
    }

    private static string Count(double requests) => requests.ToString("N1", CultureInfo.InvariantCulture);

    private static string Money(double amount) => amount.ToString("N2", CultureInfo.InvariantCulture);
}
