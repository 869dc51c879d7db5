using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Tests.Security;

/// <summary>Rules apply to a certificate's user in Java's spelling, and in the one with hex escapes.</summary>
public sealed class CertificateNameTests
{
    private const string Java = @"CN=app,O=Acme\, Inc.";
    private const string Hex = @"CN=app,O=Acme\2C Inc.";

    [Theory]
    [InlineData(Java, Hex)]
    [InlineData(Hex, Java)]
    public async Task Acls_denials_quotas_and_super_users_match_in_both_spellings(string one, string other)
    {
        await using SecuredRig rig = await SecuredRig.StartAsync(
            new SecurityOptions { CertificateRules = "DEFAULT", SuperUsers = $"User:{one.Replace("app", "root")}" });
        await rig.SetAclsAsync(
            SecuredRig.Allow(one, AclOperation.Read, ResourceType.Topic, Acl.Wildcard),
            SecuredRig.Allow(other, AclOperation.Read, ResourceType.Topic, "secret") with { Permission = AclPermission.Deny });
        await rig.SetQuotaAsync(new QuotaEntity(QuotaEntity.Default), QuotaKind.FetchedBytes, 9000);
        await rig.SetQuotaAsync(new QuotaEntity(one), QuotaKind.FetchedBytes, 5000);

        Caller app = LogIn(rig, "app");
        Caller inConsole = new(rig.Access, rig.Access.Passes.Read(rig.Access.Passes.Issue(app.Login, IPAddress.Loopback))!.Value.Login, app.Origin);

        foreach (Caller caller in new[] { app, inConsole })
        {
            caller.Login.User.ShouldBe(Java);
            (MayRead(caller, "open"), MayRead(caller, "secret"), caller.IsSuper, caller.FitFetch(1 << 20)).ShouldBe((true, false, false, 5000));
        }
        LogIn(rig, "root").IsSuper.ShouldBeTrue();
        MayRead(LogIn(rig, "stranger"), "open").ShouldBeFalse();
    }

    private static bool MayRead(Caller caller, string topic) => (caller.Granted(ResourceType.Topic, topic) & Operations.Bit(AclOperation.Read)) != 0;

    private static Caller LogIn(SecuredRig rig, string name)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest($"CN={name}, O=\"Acme, Inc.\"", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        Origin origin = new(FrontEnd.Kafka, IPAddress.Loopback);
        Login login = rig.Access.Authenticator.LogInWithCertificate(origin, certificate).ShouldNotBeNull();
        return new Caller(rig.Access, login, origin);
    }
}
