using StreamHouse.Tests.Cli.Schemas;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Applying;

/// <summary>Applies files with streamctl. Its server has the topic orders.</summary>
public abstract class ApplyRig : SchemaCommandRig
{
    protected const string Password = "a-test-password";

    protected static readonly string SamplePath = Repository.PathOf("tests/StreamHouse.Tests/Applying/streams.yaml");
    protected static readonly string[] Logins = ["Security:CreateAdmin=true", $"Security:AdminPassword={Password}"];

    protected static string Sample => File.ReadAllText(SamplePath);

    protected string FilePath => Path.Combine(Folder, "s.yaml");

    protected Task<CommandRun> ApplyAsync(string text, string options = "", int exits = 0)
    {
        Save("s.yaml", text);
        return RunAsync($"apply -f @s.yaml {options}".TrimEnd(), exits: exits);
    }

    protected async Task<string> ExportAsync() => (await RunAsync("export")).Output;

    /// <summary>Sends the next commands to another server.</summary>
    protected void Use(string address, string? user = null)
    {
        Variables.Clear();
        Variables["STREAMHOUSE_ADDR"] = address;
        if (user is not null)
        {
            (Variables["STREAMHOUSE_USER"], Variables["STREAMHOUSE_PASSWORD"]) = (user, Password);
        }
    }

    protected async Task ExportShouldChangeNothingAsync()
    {
        foreach (string format in new[] { "yaml", "json" })
        {
            string export = (await RunAsync($"export -o {format}")).Output;
            (await RunAsync("apply -f - --prune", export)).Error.Trim().ShouldBe("Nothing to change.", export);
        }
    }
}
