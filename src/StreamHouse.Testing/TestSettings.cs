using StreamHouse.Client;
using StreamHouse.Hosting;
using StreamHouse.Hosting.Settings;

namespace StreamHouse.Testing;

/// <summary>The settings in which a test server differs from the program.</summary>
internal static class TestSettings
{
    private static readonly Dictionary<string, string> Defaults = new()
    {
        ["KafkaPort"] = "0",
        ["GrpcPort"] = "0",
        ["HttpPort"] = "0",

        // A test should see a mistake at once, and the effect of a moved clock soon.
        ["StartTimeout"] = "2s",
        ["Groups:InitialRebalanceDelay"] = "0s",
        ["Lifecycle:RetentionInterval"] = "500ms",

        // A busy machine must not fail a stop or a restart.
        ["ShutdownTimeout"] = "1m",

        // Only records in objects expire.
        ["LocalUploads:FlushInterval"] = "1s",

        // Many servers share the process.
        ["NodeLog:FrameBytesMax"] = "1048576",
    };

    private static readonly string[] Stores = ["DataDir", "Mode", "Postgres:Url", "S3:Bucket", "Azure:Container"];

    /// <exception cref="ArgumentException">A setting names a store. A test server deletes its data, so it must own it.</exception>
    public static StreamHouseServerOptions Of(TestServerOptions test)
    {
        if (Array.Find(Stores, test.Settings.ContainsKey) is { } key)
        {
            throw new ArgumentException($"A test server chooses its own stores, so it has no setting {key}. Use StreamHouseServer instead.");
        }
        StreamHouseServerOptions server = new() { LoggerFactory = test.LoggerFactory };
        foreach ((string name, string value) in Defaults.Concat(test.Settings))
        {
            // A restart must find the same files.
            server.Settings[name] = PathSettings.Anchor(name, value);
        }
        if (test.ApplyFile is { } file)
        {
            server.Settings["Apply"] = PathSettings.Anchor("Apply", file);
        }
        return server;
    }

    /// <summary>Returns the options of the client with which a test server reads its own topics.</summary>
    public static StreamHouseClientOptions ClientOf(TestServerOptions test, string address)
    {
        StreamHouseClientOptions client = new() { Addresses = [address] };
        if (test.Settings.TryGetValue("Security:AdminPassword", out string? password))
        {
            client.Login = new LoginOptions { User = "admin", Password = password };

            // The server runs in this process, whatever address it has bound.
            client.AllowClearTextLogin = true;
        }
        test.ConfigureClient?.Invoke(client);
        return client;
    }
}
