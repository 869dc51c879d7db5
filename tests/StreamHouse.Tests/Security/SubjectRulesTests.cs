using System.Security.Cryptography.X509Certificates;
using StreamHouse.Services.Security.Logins;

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

        (rules.Map(new X500DistinguishedName(subject))?.User).ShouldBe(user);
    }

    [Theory]
    [InlineData("DEFAULT", "CN=a, O=\"Acme, Inc.\"", @"CN=a,O=Acme\, Inc.", @"CN=a,O=Acme\2C Inc.")]
    [InlineData("DEFAULT", "CN=a, O=Acme", "CN=a,O=Acme", null)]
    [InlineData("RULE:CN=([^,]*).*/$1/L", "CN=\"Doe, John\", O=Acme", @"doe\, john", @"doe\2c john")]
    [InlineData(@"RULE:CN=(\w+),O=Acme\\2C Inc\./$1/, DEFAULT", "CN=a, O=\"Acme, Inc.\"", "a", null)]
    [InlineData(@"RULE:CN=(\w+),O=Acme\\, Inc\./$1/, DEFAULT", "CN=a, O=\"Acme, Inc.\"", "a", @"CN=a,O=Acme\2C Inc.")]
    [InlineData("RULE:.*,(.*)/$1/", "CN=a, O=\"b,admin\"", @"O=b\,admin", @"O=b\2Cadmin")]
    [InlineData("DEFAULT", "CN=\"a\tb\"", @"CN=a\09b", null)]
    public void A_user_has_the_name_that_Java_spells_and_keeps_the_one_with_hex_escapes(string text, string subject, string user, string? alias)
    {
        SubjectRules.TryParse(text, out SubjectRules rules).ShouldBeNull();

        rules.Map(new X500DistinguishedName(subject)).ShouldBe((user, alias));
    }

    /// <summary>The names are what <c>X500Principal.getName</c> of Java 25 returned for these encodings.</summary>
    [Theory]
    [InlineData("302131133011060355040a130a41636d652c20496e632e310a30080603550403130161", @"CN=a,O=Acme\, Inc.")]
    [InlineData("30133111300f06035504030c082b3d3c3e233b225c", @"CN=\+\=\<\>\#\;\""\\")]
    [InlineData("3011310f300d06035504031306202061206220", @"CN=\ \ a b\ ")]
    [InlineData("30123110300e06035504030c074dc3bc6c6c6572", @"CN=Müller")]
    [InlineData("302b31133011060a0992268993f22c64011916036f72673114300806035504031301613008060355040b130162", @"CN=a+OU=b,DC=org")]
    [InlineData("3022310a300806035504031301613114301206092a864886f70d01090116056140622e63", @"1.2.840.113549.1.9.1=#16056140622e63,CN=a")]
    [InlineData("30203111300f060a0992268993f22c640101130175310b3009060355040513023132", @"2.5.4.5=#13023132,UID=u")]
    [InlineData("300f310d300b06035504031e0400e40062", @"CN=äb")]
    [InlineData("300c310a300806035504031401e4", @"CN=ä")]
    [InlineData("300f310d300b06035504031c0400000061", @"CN=#1c0400000061")]
    [InlineData("300e310c300a06035504030c03610062", @"CN=a\00b")]
    [InlineData("300c310a30080603550403130120", @"CN=\ ")]
    public void Subject_is_spelled_as_by_Java(string encoded, string name) =>
        SubjectSpelling.AsJava(new X500DistinguishedName(Convert.FromHexString(encoded))).ShouldBe(name);

    [Theory]
    [InlineData("CN", "'CN' is not DEFAULT")]
    [InlineData("DEFAULT,RULE:a/b", "'RULE:a/b' is not")]
    [InlineData("RULE:(/x/", "cannot be used")]
    public void Wrong_rule_is_named(string text, string problem) => SubjectRules.TryParse(text, out _).ShouldNotBeNull().ShouldContain(problem);
}
