using System.Text.Json.Nodes;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.Tests.Support;
using YamlDotNet.Serialization;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>Reads the files in deploy/.</summary>
internal static class DeployFiles
{
    public static string PathOf(string name) => Path.Combine(GuidePages.Root, "deploy", name);

    public static string Read(string name) => File.ReadAllText(PathOf(name));

    /// <summary>Parses YAML. All scalars become texts.</summary>
    public static JsonNode Yaml(string text) =>
        JsonNode.Parse(new SerializerBuilder().JsonCompatible().Build().Serialize(new Deserializer().Deserialize<object>(text)))!;

    public static string[] Texts(this JsonNode? array) => array is null ? [] : [.. array.AsArray().Select(item => $"{item}")];

    /// <summary>Parses the lines of the form NAME=value.</summary>
    public static Dictionary<string, string> Assignments(IEnumerable<string> lines) => lines
        .Where(line => !line.StartsWith('#')).Select(line => line.Split('=', 2)).Where(parts => parts.Length == 2)
        .ToDictionary(parts => parts[0], parts => parts[1].Trim('\''));

    /// <summary>The variables of an image. The image must start the server without arguments.</summary>
    public static Dictionary<string, string> VariablesOf(string image)
    {
        Instructions(image, "ENTRYPOINT").ShouldBe(["[\"streamhouse\"]"]);
        Instructions(image, "CMD").ShouldBeEmpty();
        return Assignments(Instructions(image, "ENV"));
    }

    /// <summary>The arguments of an instruction in a stage of the Dockerfile and in the stages that it builds on.</summary>
    public static string[] Instructions(string stage, string name) =>
        Read("Dockerfile").Split("\nFROM ").Select(text => text.Split('\n')).SingleOrDefault(l => l[0].Split(' ')[^1] == stage) is not { } lines
            ? []
            : [.. Instructions(lines[0].Split(' ')[0], name), .. lines.Select(l => l.Split(' ', 2)).Where(l => l[0] == name).Select(l => l[1])];

    /// <summary>Runs a program, which must succeed.</summary>
    public static async Task<ToolRun> RunAsync(string program, params string[] arguments)
    {
        RequiredTools.Require(program);
        ToolRun run = await Tool.RunAsync(program, arguments, "");
        run.ExitCode.ShouldBe(0, run.Output + run.Error);
        return run;
    }
}
