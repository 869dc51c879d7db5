using System.Xml;
using System.Xml.Linq;

namespace StreamHouse.TestReport;

/// <summary>The result of one suite in one tier.</summary>
internal sealed record Step(int Passed, int Skipped, IReadOnlyList<Failure> Failures)
{
    /// <summary>Reads <c>TIER/SUITE.xml</c>, the runner's output in <c>.log</c>, and its exit code in <c>.status</c>.</summary>
    public static Step Read(string path)
    {
        string suite = Path.GetFileName(path);
        string repeat = $"./test.sh --{Path.GetFileName(Path.GetDirectoryName(path))} {suite}";
        string status = ReadText($"{path}.status").Trim();
        if (ReadReport($"{path}.xml") is not { } report)
        {
            return new(0, 0, [OfSuite($"It ended with the exit code {status}, and without a report.")]);
        }

        List<Failure> failures = [.. report.Descendants("failure").Select(failure => OfTest(failure, repeat))];
        if (failures.Count == 0 && status != "0")
        {
            failures.Add(OfSuite($"No test failed, but it ended with the exit code {status}."));
        }
        else if (failures.Count == 0 && Count("passed") == 0)
        {
            failures.Add(OfSuite("It ran no test, or skipped all. Check the filter and the tier."));
        }
        return new(Count("passed"), Count("skipped") + Count("not-run"), failures);

        int Count(string name) => (int?)report.Element("assembly")?.Attribute(name) ?? 0;

        Failure OfSuite(string message) => new(suite, message, [], ReadText($"{path}.log"), repeat);
    }

    private static Failure OfTest(XElement failure, string repeatSuite)
    {
        // The parent is a test, or an error of a fixture.
        XElement test = failure.Parent!;
        string? method = (string?)test.Attribute("method");
        string? type = (string?)test.Attribute("type");
        string[] frames = ((string?)failure.Element("stack-trace") ?? "").Split('\n', StringSplitOptions.TrimEntries);
        return new(
            (string?)test.Attribute("name") ?? type ?? "",
            (string?)failure.Element("message") ?? "",
            [.. frames.Where(frame => frame.Contains(".cs:", StringComparison.Ordinal)).Distinct()],
            (string?)test.Element("output") ?? "",
            method is null ? repeatSuite : $"{repeatSuite} -method '{type}.{method}'");
    }

    private static XElement? ReadReport(string file)
    {
        try
        {
            return XElement.Parse(ReadText(file));
        }
        catch (XmlException)
        {
            return null;
        }
    }

    private static string ReadText(string file) => File.Exists(file) ? File.ReadAllText(file) : "";
}
