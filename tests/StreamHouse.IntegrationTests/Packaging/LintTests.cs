using StreamHouse.IntegrationTests.Guides;

namespace StreamHouse.IntegrationTests.Packaging;

/// <summary>Plants a fault for each linter in a clone of the repository.</summary>
public sealed class LintTests
{
    private const string Script =
        """
        set -e
        clone=$(mktemp -d)
        trap 'rm -rf "$clone"' EXIT
        git clone --quiet --shared "$1" "$clone"
        cd "$clone"
        mkdir new
        echo 'class  Spaced { }' >new/spaced.cs
        printf '#!/bin/sh\necho $1\n' >new/unquoted
        echo 'import os' >tests/unused.py
        echo 'number: int = "text"' | tee new/mistyped.py >tests/exempt.py
        echo 'undefinedCall();' >tests/undefined.mjs
        echo 'import os' >>demo/load.py
        git mv demo/load.py new/exempt.py
        eng/lint.sh 2>&1
        """;

    [Fact]
    [Long("It installs the linters again.")]
    public async Task Each_linter_finds_a_fault_in_a_new_file_and_skips_a_moved_one()
    {
        ToolRun run = await Tool.RunAsync("bash", ["-c", Script, "bash", GuidePages.Root], "", patience: TimeSpan.FromMinutes(10));

        run.ExitCode.ShouldBe(1, run.Output + run.Error);
        foreach (string file in (string[])["new/spaced.cs", "new/unquoted", "tests/unused.py", "new/mistyped.py", "tests/undefined.mjs"])
        {
            run.Output.ShouldContain(file);
        }
        run.Output.ShouldNotContain("exempt.py");
    }
}
