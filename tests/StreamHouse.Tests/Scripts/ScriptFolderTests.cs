using System.Text.RegularExpressions;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Scripts;

/// <summary>Each folder of scripts stands alone, and has an index.</summary>
public sealed partial class ScriptFolderTests
{
    public static TheoryData<string> Folders => ["bench", "demo", "eng"];

    [Theory]
    [MemberData(nameof(Folders))]
    public void Scripts_load_only_files_of_their_own_folder(string folder)
    {
        string[] files = [.. FilesUnder(Repository.PathOf(folder))];
        string[] own = [$"{folder}/", $"$root/{folder}/", "$(dirname $0)/"];

        Sourced(files).ShouldNotBeEmpty();
        Sourced(files)
            .Where(s => s.Target.Contains("..", StringComparison.Ordinal) || !own.Any(o => s.Target.StartsWith(o, StringComparison.Ordinal)))
            .ShouldBeEmpty();
        files.Where(f => Path.GetExtension(f) is ".sh" or ".py" or ".cjs" && ForeignImport().IsMatch(File.ReadAllText(f))).ShouldBeEmpty();
    }

    [Fact]
    public void The_scripts_of_the_root_source_nothing() => Sourced(Directory.GetFiles(Repository.Root)).ShouldBeEmpty();

    [Theory]
    [MemberData(nameof(Folders))]
    public void The_index_names_exactly_the_entries_of_its_folder(string folder)
    {
        string[] entries = [.. Entries(Repository.PathOf(folder)).Where(e => FilesUnder(e).Any()).Select(e => new FileInfo(e).Name)];
        string[] named = [.. IndexEntry().Matches(File.ReadAllText(Repository.PathOf($"{folder}/README.md"))).Select(m => m.Groups[1].Value)];

        entries.Except(named).ShouldBe(["README.md"]);
        named.Except(entries).ShouldBeEmpty();
    }

    private static IEnumerable<string> Entries(string folder) => Directory.EnumerateFileSystemEntries(folder)
        .Where(e => Path.GetFileName(e) is not ("bin" or "obj" or "node_modules" or "__pycache__" or ['.', ..]));

    private static IEnumerable<string> FilesUnder(string path) => Directory.Exists(path) ? Entries(path).SelectMany(FilesUnder) : [path];

    private static IEnumerable<(string Script, string Target)> Sourced(string[] files) =>
        from file in files
        where Path.GetExtension(file) == ".sh"
        from match in SourceCommand().Matches(File.ReadAllText(file))
        select (file, match.Groups[1].Value.Replace("\"", "", StringComparison.Ordinal));

    [GeneratedRegex(@"^(?:[^#\n]*(?:[;&|{(]|\b(?:then|else|do) ))? *(?:\.|source) +([""$\w./].*)", RegexOptions.Multiline)]
    private static partial Regex SourceCommand();

    // Python finds a module of another folder only through a changed search path.
    [GeneratedRegex(@"sys\.path|PYTHONPATH|require\(.\.\./")]
    private static partial Regex ForeignImport();

    [GeneratedRegex(@"(?<=^\|[^|\n]*)`([\w.-]+)/?`", RegexOptions.Multiline)]
    private static partial Regex IndexEntry();
}
