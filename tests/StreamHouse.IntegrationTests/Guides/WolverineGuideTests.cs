using System.Diagnostics;
using StreamHouse.Testing;

namespace StreamHouse.IntegrationTests.Guides;

/// <summary>Wolverine compiles code against the program's file. So the page quotes a sample, which runs as a process.</summary>
public sealed class WolverineGuideTests
{
    public const string Page = "docs/use/from-masstransit.md";

    private static readonly string Folder = Path.Combine(GuidePages.Root, "samples", "WolverineSaga");

    internal static bool IsSample(GuideBlock block) => block.Page == Page && block.Text.Contains("using Wolverine;", StringComparison.Ordinal);

    [Fact]
    public async Task A_request_gets_its_reply_and_a_saga_times_out_over_Kafkas_port()
    {
        string source = await File.ReadAllTextAsync(Path.Combine(Folder, "Program.cs"), Ct);
        GuidePages.BlocksOf(Page).Where(IsSample).ShouldHaveSingleItem().Text.Trim().ShouldBe(source.Trim());
        await using TestServer server = await TestServer.StartAsync(Ct);
        DirectoryInfo framework = new(AppContext.BaseDirectory);
        string program = Path.Combine(Folder, "bin", framework.Parent!.Name, framework.Name, "WolverineSaga");
        ProcessStartInfo start = new(program, ["--Kafka", server.BootstrapServers, "--Logging:LogLevel:Default", "None"])
        {
            RedirectStandardOutput = true,
            WorkingDirectory = Path.GetDirectoryName(program),
        };

        using Process sample = Process.Start(start)!;
        try
        {
            using CancellationTokenSource patience = new(TimeSpan.FromMinutes(5));
            (await sample.StandardOutput.ReadLineAsync(patience.Token)).ShouldBe("Tea costs 3");
            (await sample.StandardOutput.ReadLineAsync(patience.Token)).ShouldBe("The order was not paid");
        }
        finally
        {
            sample.Kill();
            await sample.WaitForExitAsync(CancellationToken.None);
        }

        await server.NextAsync<string>("replies", Ct);
        await server.NextAsync<string>("checkouts", Ct);
    }
}
