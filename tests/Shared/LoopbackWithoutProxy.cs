using System.Runtime.CompilerServices;

namespace StreamHouse.SharedTesting;

/// <summary>With a proxy in the environment, .NET sends even the requests for a test's own servers to it.</summary>
internal static class LoopbackWithoutProxy
{
    [ModuleInitializer]
    internal static void Apply()
    {
        string? others = Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY");
        Environment.SetEnvironmentVariable("no_proxy", $"127.0.0.1,localhost,{others}".TrimEnd(','));
    }
}
