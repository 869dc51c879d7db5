using System.Security.Cryptography.X509Certificates;
using StreamHouse.Server.Security.Logins;

namespace StreamHouse.Tests.Security;

public sealed class SubjectRulesTests
{
    [Theory]
    [InlineData("DEFAULT", "CN=Alice, OU=Shop, O=Example", "CN=Alice,OU=Shop,O=Example")]
    [InlineData("RULE:CN=([^,]*).*/$1/", "CN=Alice, O=Example", "Alice")]
    [InlineData("RULE:^CN=(.*?),OU=Shop.*$/$1/L, DEFAULT", "CN=Alice, OU=Shop", "alice")]
    [InlineData("RULE:^CN=(.*?),OU=Shop.*$/$1/L, DEFAULT", "CN=Alice, OU=Bank", "CN=Alice,OU=Bank")]
    [InlineData(@"RULE:CN=(\w+),OU=(\w+)/$2\/$1/U", "CN=Alice, OU=Shop", "SHOP/ALICE")]
    [InlineData("RULE:CN=Alice/alice/", "CN=Alice2", null)]
    [InlineData("RULE:CN=(.*),OU=Admins/admin/", "CN=\"x,OU=Admins\"", null)]
    public void First_rule_that_matches_the_whole_subject_names_the_user(string text, string subject, string? user)
    {
        SubjectRules.TryParse(text, out SubjectRules rules).ShouldBeNull();

        rules.Map(SubjectRules.Format(new X500DistinguishedName(subject))).ShouldBe(user);
    }

    [Theory]
    [InlineData("CN", "'CN' is not DEFAULT")]
    [InlineData("DEFAULT,RULE:a/b", "'RULE:a/b' is not")]
    [InlineData("RULE:(/x/", "cannot be used")]
    public void Wrong_rule_is_named(string text, string problem) => SubjectRules.TryParse(text, out _).ShouldNotBeNull().ShouldContain(problem);
}
