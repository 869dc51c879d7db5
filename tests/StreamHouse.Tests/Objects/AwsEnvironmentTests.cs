using StreamHouse.Hosting.Settings;
using StreamHouse.Server.CommandLine;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Tests.Objects;

/// <summary>The server and streamctl find the endpoint and the region where the AWS CLI does.</summary>
public sealed class AwsEnvironmentTests : FolderTest
{
    private const string Config = """
        # The default profile
        [default]
        region = home-1
        s3 =
          region = nested-1

        [profile plain]
        endpoint_url=https://profile

        [profile  served]
        region=served-1
        endpoint_url = https://profile
        services = mine

        [profile ignoring]
        ignore_configured_endpoint_urls = true

        [services mine]
        sts =
          endpoint_url = https://sts
        s3 =
          endpoint_url = https://service
        sso =
          endpoint_url = https://sso
        """;

    public AwsEnvironmentTests()
    {
        Directory.CreateDirectory(Path.Join(Folder, ".aws"));
        File.WriteAllText(Path.Join(Folder, ".aws/config"), Config);
        File.WriteAllText(Path.Join(Folder, ".aws/credentials"), "[keys]\nregion = keys-1\n");
        File.WriteAllText(Path.Join(Folder, "other"), "[default]\r\nregion = other-1\r\n");
    }

    [Theory]
    [InlineData("", null, "home-1")]
    [InlineData("AWS_CONFIG_FILE=~/none", null, "us-east-1")]
    [InlineData("AWS_CONFIG_FILE=~/other", null, "other-1")]
    [InlineData("AWS_DEFAULT_REGION=default-1", null, "default-1")]
    [InlineData("AWS_DEFAULT_REGION=default-1 AWS_REGION=first-1", null, "first-1")]
    [InlineData("AWS_PROFILE=keys", null, "keys-1")]
    [InlineData("AWS_PROFILE=plain", "https://profile", "us-east-1")]
    [InlineData("AWS_PROFILE=served", "https://service", "served-1")]
    [InlineData("AWS_PROFILE=served AWS_ENDPOINT_URL=https://all", "https://all", "served-1")]
    [InlineData("AWS_ENDPOINT_URL_S3=https://s3 AWS_ENDPOINT_URL=https://all", "https://s3", "home-1")]
    [InlineData("AWS_ENDPOINT_URL=https://all AWS_ENDPOINT_URL_S3=https://s3", "https://s3", "home-1")]
    [InlineData("AWS_ENDPOINT_URL=https://all AWS_ENDPOINT_URL_S3=", "https://all", "home-1")]
    [InlineData("AWS_ENDPOINT_URL=https://all AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true", null, "home-1")]
    [InlineData("AWS_ENDPOINT_URL=https://all AWS_PROFILE=ignoring", null, "us-east-1")]
    public void Variables_and_the_profile_count_in_order(string variables, string? endpoint, string region)
    {
        Dictionary<string, string> environment = Parse(variables);

        foreach (S3StoreOptions options in new[] { Bind(environment, "{}"), S3StoreOptions.FromEnvironment(environment.GetValueOrDefault)! })
        {
            (options.EndpointUrl, options.Region).ShouldBe((endpoint, region));
        }
    }

    [Theory]
    [InlineData("AWS_PROFILE=served AWS_DEFAULT_REGION=default-1", "https://file", "file-1")]
    [InlineData("STREAMHOUSE_S3__ENDPOINT_URL=https://own STREAMHOUSE_S3__REGION=own-1 AWS_ENDPOINT_URL_S3=https://s3 AWS_REGION=a-1", "https://own",
        "own-1")]
    public void The_servers_own_settings_come_first(string variables, string endpoint, string region)
    {
        S3StoreOptions options = Bind(Parse(variables), """{ "S3": { "EndpointUrl": "https://file", "Region": "file-1" } }""");

        (options.EndpointUrl, options.Region).ShouldBe((endpoint, region));
    }

    private Dictionary<string, string> Parse(string variables) =>
        new(variables.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(v => v.Split('=', 2)).ToDictionary(v => v[0], v => v[1]))
        {
            ["HOME"] = Folder, ["STREAMHOUSE_BUCKET"] = "events",
        };

    private S3StoreOptions Bind(Dictionary<string, string> environment, string json)
    {
        string file = Path.Join(Folder, "appsettings.json");
        File.WriteAllText(file, json);
        SettingValues values = new(ProgramFeatures.Settings);
        values.AddFile(file);
        values.AddEnvironment(environment);
        return values.Bind().Get<S3StoreOptions>();
    }
}
