using System.Data.Common;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using StreamHouse.Client;

namespace StreamHouse.Aspire.Client;

/// <summary>Finds and reads connection strings. No error quotes one, because it may contain a password.</summary>
internal static partial class ConnectionStrings
{
    private const string Forms = "Use a form such as http://127.0.0.1:50051 or Endpoint=https://host:50051;User=NAME;Password=SECRET.";

    /// <summary>Returns the connection string of a name, or null.</summary>
    public static string? Find(IConfiguration configuration, string name)
    {
        // In the names of variables, Aspire replaces what a shell does not allow.
        string portable = NotInVariables().Replace(name, "_");
        string? text = configuration.GetConnectionString(name) ?? configuration.GetConnectionString(portable);

        // The AppHost's connection string is for Kafka clients. It passes the gRPC address beside it, as the connection property Uri.
        return text is not null && KafkaAddresses().IsMatch(text) && configuration[$"{portable}_URI"] is { Length: > 0 } uri ? uri : text;
    }

    /// <summary>Sets the addresses and the login.</summary>
    /// <exception cref="InvalidOperationException">The text has none of the accepted forms.</exception>
    public static void Apply(string text, string name, StreamHouseClientOptions options)
    {
        if (KafkaAddresses().IsMatch(text))
        {
            throw Invalid(name, "has no http:// or https://, like an address for Kafka clients. This client needs the server's gRPC address");
        }
        if (!text.Contains('=', StringComparison.Ordinal))
        {
            options.Addresses = Addresses(text, name);
            return;
        }
        DbConnectionStringBuilder pairs = Pairs(text, name);
        options.Addresses = Addresses(Take(pairs, "Endpoint") ?? throw Invalid(name, "has no Endpoint"), name);
        options.Login.User = Take(pairs, "User") ?? options.Login.User;
        options.Login.Password = Take(pairs, "Password") ?? options.Login.Password;
        options.Login.Token = Take(pairs, "Token") ?? options.Login.Token;
        if (Take(pairs, "AllowClearTextLogin") is { } flag)
        {
            options.AllowClearTextLogin =
                bool.TryParse(flag, out bool isAllowed) ? isAllowed : throw Invalid(name, "needs true or false for AllowClearTextLogin");
        }
        if (pairs.Count > 0)
        {
            throw Invalid(name, "has another key than Endpoint, User, Password, Token and AllowClearTextLogin");
        }
    }

    private static DbConnectionStringBuilder Pairs(string text, string name)
    {
        try
        {
            return new DbConnectionStringBuilder { ConnectionString = text };
        }
        catch (ArgumentException)
        {
            throw Invalid(name, "is not a list of key=value. A value with a semicolon needs quotes");
        }
    }

    private static string? Take(DbConnectionStringBuilder pairs, string key) =>
        pairs.TryGetValue(key, out object? value) && pairs.Remove(key) ? (string)value : null;

    private static string[] Addresses(string text, string name)
    {
        string[] addresses = text.Split(',', StringSplitOptions.TrimEntries);
        return addresses.All(IsAddress) ? addresses : throw Invalid(name, "has an address that is not http://HOST:PORT or https://HOST:PORT");
    }

    private static bool IsAddress(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? uri) && uri is { Scheme: "http" or "https", UserInfo: "", PathAndQuery: "/" };

    private static InvalidOperationException Invalid(string name, string problem) => new($"The connection string '{name}' {problem}. {Forms}");

    [GeneratedRegex("[^A-Za-z0-9_]")]
    private static partial Regex NotInVariables();

    [GeneratedRegex(@"^[^=/;]+:\d+$")]
    private static partial Regex KafkaAddresses();
}
