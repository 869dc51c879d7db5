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

    /// <summary>Runs streamctl against an address, or without one if it is null.</summary>
    public static Task<CliRun> RunAsync(Uri? address, params string[] args) => RunAsync(address, [], args, TestContext.Current.CancellationToken);

    public static async Task<CliRun> RunAsync(Uri? address, byte[] input, string[] args, CancellationToken ct) =>
        await RunWithAsync(name => name == "STREAMHOUSE_ADDR" ? address?.GetLeftPart(UriPartial.Authority) : null, input, args, ct);

    /// <summary>Runs streamctl with environment variables.</summary>
    public static async Task<CliRun> RunWithAsync(Func<string, string?> environment, byte[] input, string[] args, CancellationToken ct)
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
            },
            ct);
        return new CliRun(exitCode, output.ToArray(), error.ToString());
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
