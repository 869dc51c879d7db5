using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace StreamHouse.IntegrationTests.Support;

/// <summary>
/// Gives Confluent.Kafka the librdkafka of its own package. Its first choice needs a library that Debian lacks. If librdkafka-dev is installed, it
/// then takes Debian's, which lacks functions that every consumer calls.
/// </summary>
internal static class PackagedLibrdkafka
{
    [ModuleInitializer]
    public static void Choose()
    {
        string path = Path.Combine(AppContext.BaseDirectory, "runtimes", RuntimeInformation.RuntimeIdentifier, "native", "centos8-librdkafka.so");
        NativeLibrary.SetDllImportResolver(
            typeof(Confluent.Kafka.Library).Assembly,
            (name, _, _) => name == "librdkafka" && NativeLibrary.TryLoad(path, out nint handle) ? handle : 0);
    }
}
