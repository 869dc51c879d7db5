using System.Text;
using System.Text.Json;
using StreamHouse.Cli;
using StreamHouse.Cli.Shell;

namespace StreamHouse.IntegrationTests.Cli;

/// <summary>The result of one streamctl command line, run inside the test process.</summary>
internal sealed record CliRun(int ExitCode, byte[] OutputBytes, string Error)
{
    /// <summary>The real program. It runs from its own folder, because the test folder lacks the ASP.NET Core files.</summary>
    public static string Executable { get; } = Tool.Published("streamctl") ?? FindExecutable();

    public string Output => Encoding.UTF8.GetString(OutputBytes);

    public string[] Lines => Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public JsonElement Json => JsonElement.Parse(OutputBytes);

    private string Line { get; init; } = "";

    /// <summary>Runs streamctl against an address, or without one if it is null.</summary>
    public static Task<CliRun> RunAsync(Uri? address, params string[] args) => RunAsync(address, [], args, TestContext.Current.CancellationToken);

    public static async Task<CliRun> RunAsync(Uri? address, byte[] input, string[] args, CancellationToken ct) =>
        await RunWithAsync(name => name == "STREAMHOUSE_ADDR" ? address?.GetLeftPart(UriPartial.Authority) : null, input, args, ct);

    /// <summary>Runs streamctl with environment variables.</summary>
    public static async Task<CliRun> RunWithAsync(
        Func<string, string?> environment, byte[] input, string[] args, CancellationToken ct, bool isInteractive = false)
    {
        using MemoryStream output = new();
        await using StringWriter error = new();
        int exitCode = await Streamctl.RunAsync(
            Tier.IsQuick && !args.Contains("--timeout") ? ["--timeout", $"{Eventually.Limit.TotalSeconds}s", .. args] : args,
            new Terminal
            {
                Input = new MemoryStream(input),
                Output = output,
                Error = error,
                Environment = environment,
                CallTimeout = Tier.IsLong ? null : Eventually.Limit,
                IsInputInteractive = isInteractive,
                IsErrorInteractive = isInteractive,
            },
            ct);
        return new CliRun(exitCode, output.ToArray(), error.ToString()) { Line = string.Join(' ', args) };
    }

    /// <summary>Runs streamctl on a terminal, and types an answer.</summary>
    public static Task<CliRun> AnswerAsync(Uri address, string answer, params string[] args) =>
        RunWithAsync(_ => null, Encoding.UTF8.GetBytes(answer), [.. args, "--addr", $"{address}"], Ct, isInteractive: true);

    /// <summary>Runs a line of streamctl, and checks it as <see cref="Exits"/> does.</summary>
    public static async Task<CliRun> CheckAsync(Uri address, string line, int exitCode = 0, params string[] phrases) =>
        (await RunAsync(address, line.Split(' '))).Exits(exitCode, phrases);

    /// <summary>Checks the exit code and what the command has printed. The test's output gets all of it.</summary>
    public CliRun Exits(int exitCode, params string[] phrases)
    {
        string all = $"{Output}{Error}";
        TestContext.Current.TestOutputHelper?.WriteLine($"$ {Line}\n{all}");
        ExitCode.ShouldBe(exitCode, $"{Line}: {all}");
        phrases.Where(phrase => !all.Contains(phrase, StringComparison.Ordinal)).ShouldBeEmpty($"{Line}: {all}");
        return this;
    }

    private static string FindExecutable()
    {
        string framework = Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory);
        string configuration = Path.GetDirectoryName(framework)!;
        string tests = Path.GetFullPath(Path.Combine(configuration, "..", "..", ".."));
        return Path.Combine(
            tests, "..", "src", "StreamHouse.Cli", "bin", Path.GetFileName(configuration), $"net{Environment.Version.ToString(2)}", "streamctl");
    }
}
