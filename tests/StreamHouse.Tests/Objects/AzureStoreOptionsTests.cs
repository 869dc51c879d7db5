using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Hosting.Settings;
using StreamHouse.Hosting.Stores;
using StreamHouse.Server.CommandLine;
using StreamHouse.Services.Settings;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Objects;

/// <summary>The settings of Azure, as the server and streamctl read them. No test here sends a request.</summary>
public sealed class AzureStoreOptionsTests
{
    private const string Connection = "AZURE_STORAGE_CONNECTION_STRING=";

    [Theory]
    [InlineData("AZURE_STORAGE_ACCOUNT=acme AZURE_STORAGE_KEY=hiddenAA", "https://acme.blob.core.windows.net")]
    [InlineData("AZURE_STORAGE_ACCOUNT=acme AZURE_STORAGE_SAS_TOKEN=?sv=1&sig=hidden AZURE_CLIENT_ID=id", "https://acme.blob.core.windows.net")]
    [InlineData("AZURE_STORAGE_SERVICE_ENDPOINT=https://acme.example.org/", "https://acme.example.org")]
    [InlineData(
        Connection + "AccountName=acme;AccountKey=hiddenA=;EndpointSuffix=example.org; AZURE_STORAGE_ACCOUNT=other", "https://acme.blob.example.org")]
    [InlineData(Connection + "BlobEndpoint=https://acme.example.org/;SharedAccessSignature=sv=1&sig=hidden", "https://acme.example.org")]
    [InlineData(Connection + "DefaultEndpointsProtocol=http;AccountKey=hiddenAA;BlobEndpoint=http://azurite:1/acme", "http://azurite:1/acme")]
    public void The_variables_name_an_endpoint_and_show_no_secret(string variables, string endpoint)
    {
        Dictionary<string, string> environment = Parse(variables);

        ServerSettings settings = Bind(environment);

        Buckets.Of(settings).ShouldBe(AzureStoreOptions.FromEnvironment(environment.GetValueOrDefault));
        Buckets.Of(settings)!.ToString().ShouldBe($"container events at {endpoint}");
        Buckets.SharedSettings(settings)["Azure:Container"].ShouldBe("acme/events");
    }

    [Theory]
    [InlineData("", "AZURE_STORAGE_ACCOUNT")]
    [InlineData("AZURE_STORAGE_ACCOUNT=https://hidden", "only the account's name")]
    [InlineData("AZURE_STORAGE_ACCOUNT=acme STREAMHOUSE_CONTAINER=https://a/b?sig=hidden", "STREAMHOUSE_CONTAINER")]
    [InlineData("AZURE_STORAGE_ACCOUNT=acme AZURE_STORAGE_KEY=hidden!", "not Base64")]
    [InlineData("AZURE_STORAGE_ACCOUNT=acme AZURE_STORAGE_SAS_TOKEN=sv=hidden", "sig=")]
    [InlineData("AZURE_STORAGE_ACCOUNT=acme AZURE_STORAGE_KEY=hiddenAA AZURE_STORAGE_SAS_TOKEN=sig=hidden", "both set")]
    [InlineData("AZURE_STORAGE_ACCOUNT=acme STREAMHOUSE_BUCKET=events", "one object store")]
    [InlineData("AZURE_STORAGE_SERVICE_ENDPOINT=https://acme.example.org/?sig=hidden", "A SAS has its own setting")]
    [InlineData("AZURE_STORAGE_SERVICE_ENDPOINT=http://acme.example.org AZURE_STORAGE_KEY=hiddenAA", "STREAMHOUSE_AZURE__ALLOW_HTTP")]
    [InlineData("AZURE_STORAGE_SERVICE_ENDPOINT=http://acme.example.org STREAMHOUSE_AZURE__ALLOW_HTTP=true", "only over https")]
    [InlineData(Connection + "AccountName=acme;AcountKey=hiddenAA", "malformed")]
    [InlineData(Connection + "hidden", "malformed")]
    public void A_wrong_setting_is_named_without_its_value(string variables, string expected)
    {
        string problem = Should.Throw<InvalidSettingsException>(() => Bind(Parse(variables))).Failures.ShouldHaveSingleItem();

        problem.ShouldContain(expected);
        problem.ShouldNotContain("hidden");
    }

    [Fact]
    public void Variables_of_other_tools_choose_no_container() =>
        Buckets.Of(Bind(new() { ["AZURE_STORAGE_CONNECTION_STRING"] = "of another tool" })).ShouldBeNull();

    [Fact]
    public void Cost_reports_count_each_block_and_the_commit()
    {
        AzureStoreOptions options = new() { Container = "events", ConnectionString = "UseDevelopmentStorage=true" };
        using IBucket store = options.Open(PacedClock.Instance, NullLoggerFactory.Instance);

        (store.RequestsToPut(1 << 20), store.RequestsToPut(17 << 20)).ShouldBe((1, 4));
        (options with { BlockBytes = 1 }).Validate().ShouldHaveSingleItem().ShouldContain("BlockBytes");
    }

    private static Dictionary<string, string> Parse(string variables)
    {
        Dictionary<string, string> environment = new() { ["STREAMHOUSE_CONTAINER"] = "events" };
        foreach (string[] variable in variables.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(v => v.Split('=', 2)))
        {
            environment[variable[0]] = variable[1];
        }
        return environment;
    }

    private static ServerSettings Bind(Dictionary<string, string> environment)
    {
        SettingValues values = new(ProgramFeatures.Settings);
        values.AddEnvironment(environment);
        return values.Bind();
    }
}
