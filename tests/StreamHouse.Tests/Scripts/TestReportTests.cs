using StreamHouse.TestReport;

namespace StreamHouse.Tests.Scripts;

/// <summary><c>eng/test-report</c> decides whether a run of <c>./test.sh</c> has passed.</summary>
public sealed class TestReportTests : IDisposable
{
    private const string Passing = "<assemblies><assembly total='6' passed='3' skipped='2' not-run='1' /></assemblies>";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("streamhouse-report-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Tests_that_did_not_run_count_as_skipped()
    {
        Step step = Read(Passing, "0");

        (step.Passed, step.Skipped, step.Failures.Count).ShouldBe((3, 3, 0));
    }

    [Fact]
    public void Failed_test_shows_its_message_its_place_its_output_and_its_command()
    {
        const string Xml =
            """
            <assemblies><assembly total='1' failed='1'><collection><test name='Shop.Sells(count: 2)' type='Shop' method='Sells'>
              <output>It opened.</output>
              <failure><message>Sold out.</message><stack-trace>at Runtime.Call()
                at Shop.Sells() in Shop.cs:line 7</stack-trace></failure>
            </test></collection></assembly></assemblies>
            """;
        using StringWriter printed = new() { NewLine = "\n" };

        Failure.PrintAll(Read(Xml, "1").Failures, printed);

        printed.ToString().TrimEnd().ShouldBe(
            """
            FAILED Shop.Sells(count: 2)
              | Sold out.
              | at Shop.Sells() in Shop.cs:line 7
              | It opened.
              To repeat it: ./test.sh --quick Suite -method 'Shop.Sells'
            """);
    }

    [Fact]
    public void Error_of_a_fixture_fails_a_suite_whose_tests_have_passed()
    {
        const string Xml =
            """
            <assemblies><assembly total='1' passed='1'><errors>
              <error type='test-class-cleanup' name='Shop'><failure><message>Still open.</message></failure></error>
            </errors></assembly></assemblies>
            """;

        Failure failure = Read(Xml, "0").Failures.ShouldHaveSingleItem();

        (failure.Name, failure.Message, failure.Repeat).ShouldBe(("Shop", "Still open.", "./test.sh --quick Suite"));
    }

    [Theory]
    [InlineData(null, "0", "without a report")]
    [InlineData("<assemblies><assembly total='6' passed='6'>", "0", "without a report")]
    [InlineData(Passing, "134", "exit code 134")]
    [InlineData(Passing, "", "exit code")]
    [InlineData("<assemblies><assembly total='0' /></assemblies>", "0", "no test")]
    [InlineData("<assemblies />", "0", "no test")]
    public void Suite_that_ends_badly_or_runs_nothing_fails_with_its_log(string? xml, string status, string reason)
    {
        Failure failure = Read(xml, status).Failures.ShouldHaveSingleItem();

        failure.Message.ShouldContain(reason);
        (failure.Name, failure.Output, failure.Repeat).ShouldBe(("Suite", "The log.", "./test.sh --quick Suite"));
    }

    private Step Read(string? xml, string status)
    {
        string path = Path.Combine(_folder.CreateSubdirectory("quick").FullName, "Suite");
        File.WriteAllText($"{path}.status", $"{status}\n");
        File.WriteAllText($"{path}.log", "The log.");
        if (xml is not null)
        {
            File.WriteAllText($"{path}.xml", xml);
        }
        return Step.Read(path);
    }
}
