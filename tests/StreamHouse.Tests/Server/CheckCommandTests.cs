using System.Collections;
using StreamHouse.Server.CommandLine;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Objects;

namespace StreamHouse.Tests.Server;

/// <summary><c>streamhouse --check</c> names what a file of variables has left in their values.</summary>
public sealed class CheckCommandTests : IDisposable
{
    private readonly S3Mock _mock = new();

    public void Dispose() => _mock.Dispose();

    [Theory]
    [InlineData("AWS_REGION", "us-east-1\r", ExitCode.Success, "ends with a line break")]
    [InlineData("STREAMHOUSE_MODE", "Unified\r", ExitCode.InvalidConfiguration, "ends with a line break")]
    [InlineData("AWS_SECRET_ACCESS_KEY", "'hidden'", ExitCode.Success, "has quotes")]
    [InlineData("DATABASE_URL", "\"postgres://me:hidden@127.0.0.1:1/events\"", ExitCode.InvalidConfiguration, "has quotes")]
    public async Task Quotes_and_line_ends_are_named(string variable, string value, int expected, string cause)
    {
        (int exitCode, string output) = await CheckAsync(variable, value);

        exitCode.ShouldBe(expected, output);
        output.ShouldContain($"{variable} {cause}");
        output.ShouldNotContain("hidden");
    }

    private async Task<(int ExitCode, string Output)> CheckAsync(string variable, string value)
    {
        Hashtable environment = new()
        {
            ["STREAMHOUSE_DATA_DIR"] = Path.Combine(Path.GetTempPath(), $"streamhouse-absent-{Guid.NewGuid():N}"),
            ["STREAMHOUSE_BUCKET"] = _mock.Options.Bucket,
            ["AWS_ENDPOINT_URL"] = _mock.Endpoint,
            ["AWS_ALLOW_HTTP"] = "true",
            ["AWS_ACCESS_KEY_ID"] = "key",
            ["AWS_SECRET_ACCESS_KEY"] = "secret",
            [variable] = value,
        };
        using StringWriter output = new();
        if (new ServerCommand().Read(["--check"], environment, output, output, out int exitCode) is { } settings)
        {
            exitCode = await new StoresCheck(settings, output).RunAsync(TestContext.Current.CancellationToken);
        }
        return (exitCode, output.ToString());
    }
}
