using System.IO.Compression;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.ReleaseGuard.Promises;
using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.IntegrationTests.Releases;

/// <summary>The samples and the guides' programs of every release compile unchanged, and without a warning.</summary>
public sealed class ReleaseProgramTests
{
    /// <summary>This program needs the build file of the package.</summary>
    private const string OldWorker = "0.1.0-e255565e/programs/TopicWorker";

    public static TheoryData<string> Programs =>
    [
        .. from release in Versions.Released
           from program in Directory.EnumerateDirectories(Path.Combine(Versions.BaselineOf(release).Folder, "programs"))
           select $"{release}/programs/{Path.GetFileName(program)}" into program
           where program != OldWorker
           select program,
    ];

    [Theory]
    [MemberData(nameof(Programs))]
    public void Program_of_the_release_compiles(string program) =>
        OldPrograms.Compile(Versions.BaselineOf(program).Folder, TodaysFacts.Libraries).ShouldBeKept($"tests/releases/{program}");

    [Fact]
    public async Task Program_that_imports_only_the_old_namespaces_compiles_with_the_build_file_of_the_package()
    {
        using TemporaryFolder temporary = new();
        string project = Directory.CreateDirectory(Path.Combine(temporary.Path, "Ann's worker (old)")).FullName;
        string configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        await DotnetAsync(
            "pack", Path.Combine(GuidePages.Root, "src/StreamHouse.Client"), "--no-build", "-c", configuration, "-o", temporary.Path);
        await ZipFile.ExtractToDirectoryAsync(
            Directory.GetFiles(temporary.Path, "StreamHouse.Client.*.nupkg").Single(), Path.Combine(temporary.Path, "client"));
        foreach (string file in Directory.EnumerateFiles(Versions.BaselineOf(OldWorker).Folder, "*.cs.txt"))
        {
            File.Copy(file, Path.Combine(project, Path.GetFileNameWithoutExtension(file)));
        }
        await File.WriteAllTextAsync(
            Path.Combine(project, "Worker.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>
                <Reference Include="../client/lib/net10.0/StreamHouse.Client.dll" />
                <Reference Include="{Path.Combine(AppContext.BaseDirectory, "StreamHouse.Records.dll")}" />
              </ItemGroup>
              <Import Project="../client/buildTransitive/StreamHouse.Client.targets" />
            </Project>
            """);

        await DotnetAsync("build", project, "-p:RunAnalyzers=false");
    }

    private static async Task DotnetAsync(params string[] args)
    {
        await Tool.OutputAsync(
            Path.Combine(GuidePages.Root, "eng/dotnet.sh"), [.. args, "-v", "q", "-m:1", "-nodeReuse:false"], patience: TimeSpan.FromMinutes(5));
    }
}
