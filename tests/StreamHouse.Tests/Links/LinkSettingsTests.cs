using System.Collections;
using StreamHouse.Hosting;
using StreamHouse.Hosting.Settings;
using StreamHouse.Links.Settings;
using StreamHouse.Services.Settings;

namespace StreamHouse.Tests.Links;

public sealed class LinkSettingsTests : FolderTest
{
    private const string Password = "very-secret";

    [Fact]
    public void File_variables_and_command_line_complete_one_link()
    {
        ServerSettings settings = Read(
            """{ "Links": { "us-East": { "Address": "a:1, [::1]:2", "User": "file", "Timeout": "2s" } } }""",
            new() { ["STREAMHOUSE_LINKS__US_EAST__PASSWORD"] = Password, ["STREAMHOUSE_LINKS__FAR_WEST__ADDRESS"] = "kafka_1:9092" },
            "links:US-EAST:user=mirror", "Regions:SyncInterval=1s");

        settings.GetNamed<SourceOptions>().ShouldBe(
        [
            ("far_west", new SourceOptions { Address = "kafka_1:9092" }),
            ("us-East", new SourceOptions { Address = "a:1, [::1]:2", User = "mirror", Password = Password, Timeout = TimeSpan.FromSeconds(2) }),
        ]);
        settings.Warnings.ShouldBeEmpty();
        EngineOptions.From(settings).Regions.SyncInterval.ShouldBe(TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void A_server_without_such_settings_has_no_link() => Read("{}", []).GetNamed<SourceOptions>().ShouldBeEmpty();

    [Fact]
    public void The_listing_and_the_text_of_a_link_hide_its_login()
    {
        ServerSettings settings = Read("{}", [], "Links:east:Address=a:1", "Links:east:User=mirror", $"Links:east:Password={Password}");

        Dictionary<string, SettingInForce> rows = settings.InForce.ToDictionary(row => row.Setting.Key);
        rows["Links:east:Address"].Shown.ShouldBe("a:1");
        rows["Links:east:User"].Shown.ShouldBeNull();
        rows["Links:east:Password"].Shown.ShouldBeNull();
        rows["Links:east:Password"].Setting.EnvironmentVariable.ShouldBe("STREAMHOUSE_LINKS__EAST__PASSWORD");
        rows["Links:east:Password"].ToString().ShouldNotContain(Password);
        settings.GetNamed<SourceOptions>().Single().Options.ToString().ShouldBe("a:1");
    }

    [Theory]
    [InlineData("Links:east:Pasword: there is no such setting", $"Links:east:Pasword={Password}")]
    [InlineData("Links:Address: there is no such setting", "Links:Address=a:1")]
    [InlineData("Links:a.b: a name must have", "Links:a.b:Address=a:1")]
    [InlineData("Links:: a name must have", "Links::Address=a:1")]
    [InlineData("would share their environment variables", "Links:a-b:Address=a:1", "Links:a_b:Address=a:1")]
    [InlineData("Links:west:Address: a link needs host:port", "Links:west:Timeout=1s")]
    [InlineData("Links:east:Address: a link needs host:port", $"Links:east:Address=mirror:{Password}@a:1")]
    [InlineData("Links:east:Address: a link needs host:port", "Links:east:Address=a:1,b")]
    [InlineData("Links:east:Address: a link needs host:port", "Links:east:Address=a:65536")]
    [InlineData("Links:east:Mechanism: it must be", $"Links:east:Mechanism={Password}")]
    [InlineData("Links:east:User: a login needs a user", $"Links:east:Password={Password}")]
    [InlineData("Links:east:Password: a login needs", "Links:east:User=mirror")]
    [InlineData("Links:east:PasswordPath: The file", "Links:east:User=mirror", "Links:east:PasswordPath=missing")]
    [InlineData("Links:east:TokenUrl: OAUTHBEARER needs it", "Links:east:Mechanism=oauthbearer")]
    [InlineData("Links:east:TokenUrl: OAUTHBEARER needs it", "Links:east:Mechanism=OAUTHBEARER", "Links:east:User=a", "Links:east:Password=b")]
    [InlineData("Links:east:User: a login needs a user", "Links:east:TokenUrl=https://a/token")]
    [InlineData("Links:east:TokenUrl: it must be an https", "Links:east:TokenUrl=http://a/token")]
    [InlineData("Links:east:TokenUrl: it must be an https", $"Links:east:TokenUrl=https://me:{Password}@a/token")]
    [InlineData("Links:east:TokenUrl: only", "Links:east:TokenUrl=https://a/token", "Links:east:Mechanism=PLAIN")]
    [InlineData("Links:east:TokenScope: it needs", "Links:east:TokenScope=kafka")]
    [InlineData("Links:east:TokenAudience: it needs", "Links:east:TokenAudience=kafka")]
    [InlineData("Links:east:TokenExtensions: each must", "Links:east:TokenExtensions=a=1,auth=2")]
    [InlineData("Links:east:AwsRegion: set it", "Links:east:Mechanism=AWS_MSK_IAM")]
    [InlineData("Links:east:AwsRegion: only", "Links:east:AwsRegion=eu-west-1")]
    [InlineData("Links:east:Tls: The file", "Links:east:TlsAuthorityPath=missing")]
    [InlineData("Links:east:Tls: it is false", "Links:east:Tls=false", "Links:east:TlsAuthorityPath=missing")]
    [InlineData("Links:east:Timeout: 1ms is out of range", "Links:east:Timeout=1ms")]
    public void A_wrong_setting_is_refused_without_the_password(string expected, params string[] given)
    {
        string message = Should.Throw<InvalidSettingsException>(() => Read("{}", [], ["Links:east:Address=a:1", .. given])).Message;

        message.ShouldContain(expected);
        message.ShouldNotContain(Password);
    }

    [Theory]
    [InlineData("password to the source", "Mechanism=plain", "User=me", $"Password={Password}")]
    [InlineData("token to the source", "Mechanism=OAUTHBEARER", $"Password={Password}")]
    [InlineData("token to the source", "TokenUrl=https://a/token", "User=me", $"Password={Password}")]
    [InlineData("token to the source", "Mechanism=AWS_MSK_IAM", "AwsRegion=eu-west-1", "Tls=false")]
    public void A_login_leaves_this_machine_without_TLS_only_if_a_setting_accepts_that(string expected, params string[] login)
    {
        string message = Should.Throw<InvalidSettingsException>(() => ReadLink("Address=127.0.0.1:1,a:1")).Message;

        message.ShouldContain(expected);
        message.ShouldContain("AllowClearTextLogin=true");
        ReadLink("Address=a:1", "AllowClearTextLogin=true").ExposesLoginTo(SourceAddress.Of("a", 1)!).ShouldBeFalse();
        ReadLink("Address=a:1", "Tls=true").ExposesLoginTo(SourceAddress.Of("a", 1)!).ShouldBeFalse();
        ReadLink("Address=127.0.0.1:1,[::1]:1,localhost:1").ExposesLoginTo(SourceAddress.Of("advertised", 1)!).ShouldBeTrue();

        SourceOptions ReadLink(params string[] more) =>
            Read("{}", [], [.. login.Concat(more).Select(setting => $"Links:east:{setting}")]).GetNamed<SourceOptions>().Single().Options;
    }

    [Fact]
    public void A_registry_gets_its_password_without_TLS_only_if_a_setting_accepts_that()
    {
        string path = Path.Combine(Folder, "password");
        File.WriteAllText(path, Password);
        SourceOptions link = new() { Address = "a:1", Registry = "http://a:2", RegistryUser = "me", RegistryPasswordPath = path };

        link.FindProblems().ShouldHaveSingleItem().ShouldContain("AllowClearTextLogin=true");
        (link with { AllowClearTextLogin = true }).FindProblems().ShouldBeEmpty();
        (link with { Registry = "https://a:2" }).FindProblems().ShouldBeEmpty();
        (link with { Registry = "http://127.0.0.1:2" }).FindProblems().ShouldBeEmpty();
    }

    [Fact]
    public void A_misspelled_variable_is_a_warning() =>
        Read("{}", new() { ["STREAMHOUSE_LINKS__EAST__ADRESS"] = "a:1" }).Warnings.ShouldHaveSingleItem().ShouldContain("EAST__ADRESS");

    private ServerSettings Read(string file, Hashtable environment, params string[] assignments)
    {
        string path = Path.Combine(Folder, "streamhouse.json");
        File.WriteAllText(path, file);
        SettingValues values = new(StandardFeatures.Settings);
        values.AddFile(path);
        values.AddEnvironment(environment);
        foreach (string[] pair in assignments.Select(a => a.Split('=', 2)))
        {
            values.Add(pair[0], new SettingValue(pair[1], "--set"));
        }
        return values.Bind();
    }
}
