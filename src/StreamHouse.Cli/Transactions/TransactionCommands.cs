using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Transactions;

/// <summary><c>streamctl transaction</c>.</summary>
internal static class TransactionCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("transaction", "Lists, describes and aborts the transactions of producers")
        {
            List(globals, terminal),
            Describe(globals, terminal),
            Abort(globals, terminal),
        };

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new("list", "Lists the transactional ids, and the state of their last transactions", "streamctl transaction list")
        {
            output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            WriteList(terminal, parse.GetValue(output), await client.Admin.ListTransactionsAsync(ct));
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Describe(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> id = new("ID") { Description = "The transactional id" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "describe", "Shows the last transaction of an id, and the partitions that wait for it", "streamctl transaction describe billing-1")
        {
            id, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            TransactionInfo found = await RequireAsync(client, parse.GetValue(id)!, ct);
            WriteDetails(terminal, parse.GetValue(output), found);
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Abort(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> id = new("ID") { Description = "The transactional id" };
        Option<OutputFormat> output = Output.Option();
        Confirmation confirmation = new(terminal);
        HelpfulCommand command =
            new("abort", "Aborts the open transaction of an id, so that consumers go on", "streamctl transaction abort billing-1")
        {
            id, confirmation.Yes, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            TransactionInfo found = await RequireAsync(client, parse.GetValue(id)!, ct);
            string loss =
                $"This discards what {found.TransactionalId} has written to {Plural.Of(found.Partitions.Count, "partition")} since {StartOf(found)}.";
            await confirmation.AskAsync(parse, found.State == TransactionState.Ongoing ? loss : null, ct);
            await client.Admin.AbortTransactionAsync(found, ct);
            WriteDetails(terminal, parse.GetValue(output), await RequireAsync(client, found.TransactionalId, ct));
            return ExitCode.Success;
        });
        return command;
    }

    private static async Task<TransactionInfo> RequireAsync(StreamHouseClient client, string id, CancellationToken ct) =>
        await client.Admin.DescribeTransactionAsync(id, ct)
            ?? throw new CommandException(ExitCode.NotFound, $"No producer has the transactional id {id}.", "See 'streamctl transaction list'.");

    private static void WriteList(Terminal terminal, OutputFormat format, IReadOnlyList<TransactionInfo> all)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, all.Select(JsonOf));
        }
        else if (all.Count == 0)
        {
            terminal.Error.WriteLine("There are no transactional ids. An id appears when a transactional producer starts.");
        }
        else
        {
            Output.Table(terminal, ["ID", "STATE", "STARTED"], all.Select(t => new[] { t.TransactionalId, t.State.ToString(), StartOf(t) }));
        }
    }

    private static void WriteDetails(Terminal terminal, OutputFormat format, TransactionInfo found)
    {
        if (format != OutputFormat.Json)
        {
            new Fields().Add("id", found.TransactionalId).Add("state", $"{found.State}")
                .Add("producer", $"{found.ProducerId}, epoch {found.ProducerEpoch}")
                .Add("started", StartOf(found)).Add("timeout", TimeText.FormatDuration(found.Timeout))
                .Add("partitions", found.Partitions.Count == 0 ? "none" : string.Join(", ", found.Partitions)).Write(terminal);
            return;
        }
        Output.Json(terminal, JsonOutput.Join(JsonOf(found), new { found.Partitions }));
    }

    private static object JsonOf(TransactionInfo transaction) => new
    {
        Id = transaction.TransactionalId, State = $"{transaction.State}", transaction.ProducerId, transaction.ProducerEpoch,
        TimeoutMs = (long)transaction.Timeout.TotalMilliseconds, Started = transaction.StartedAt,
    };

    private static string StartOf(TransactionInfo transaction) =>
        transaction.StartedAt is { } at ? TimeText.Format(at.ToUnixTimeMilliseconds()) : "-";
}
