using StreamHouse.TestReport;

// ./test.sh calls this with the steps that it has run. A step is a path without an extension.
if (args is not [("counts" or "summary") and string command, .. string[] paths])
{
    Console.Error.WriteLine("usage: test-report (counts | summary) STEP...");
    return 2;
}

Step[] steps = [.. paths.Select(Step.Read)];
Failure[] failures = [.. steps.SelectMany(step => step.Failures)];
if (command == "summary")
{
    Failure.PrintAll(failures, Console.Out);
}

int passed = steps.Sum(step => step.Passed);
int skipped = steps.Sum(step => step.Skipped);
Console.WriteLine($"{passed} passed, {failures.Length} failed{(skipped > 0 ? $", {skipped} skipped" : "")}");
return failures.Length == 0 && passed > 0 ? 0 : 1;
