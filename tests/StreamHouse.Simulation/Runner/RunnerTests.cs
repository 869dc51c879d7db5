using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Runner;

public sealed class RunnerTests
{
    [Theory]
    [InlineData("--seeds")]
    [InlineData("--seeds", "5..4")]
    [InlineData("--seeds", "x")]
    [InlineData("--jobs", "0")]
    [InlineData("--scenario", "nothing")]
    [InlineData("--break", "nothing")]
    [InlineData("--what")]
    public void A_command_line_without_sense_is_refused(params string[] args)
    {
        StringWriter output = new();
        SimulationRunner.Run(args, output).ShouldBe(2);
        output.ToString().ShouldStartWith("usage:");
    }

    [Fact]
    public void The_last_lines_say_how_fast_it_went_and_count()
    {
        StringWriter output = new();
        SimulationRunner.Run(["--scenario", "local transactions", "--seeds", "6..7", "--jobs", "2"], output).ShouldBe(0);
        string[] lines = output.ToString().TrimEnd().Split('\n');
        lines[^1].ShouldBe("2 passed, 0 failed");
        lines[^3].ShouldMatch("^local transactions: 2 runs, .* simulated hours, .*; [0-9]+ x real time, [0-9]+ x processor time$");
    }

    [Fact]
    public void The_trace_file_has_the_whole_trace()
    {
        StringWriter here = new();
        SeedRun.Run(AllScenarios.Find("local transactions")!, 1, null, here);
        using TempFile file = new();
        SimulationRunner.Run(["--scenario", "local transactions", "--seeds", "1", "--trace", file.Path], new StringWriter()).ShouldBe(0);

        here.ToString().Length.ShouldBeGreaterThan(10_000);
        File.ReadAllText(file.Path).ShouldBe(here.ToString());
    }

    [Fact]
    [Full]
    public void A_break_of_the_engine_fails_its_seed()
    {
        StringWriter output = new();
        SimulationRunner.Run(["--scenario", "local transactions", "--seeds", "1", "--break", "StableOffsetTooHigh"], output).ShouldBe(1);
        output.ToString().ShouldStartWith("FAILED seed 1");
    }
}
