using System.Security.Cryptography;

namespace StreamHouse.Services.Security.Users;

/// <summary>The hash functions of SCRAM, with Kafka's numbers.</summary>
internal enum ScramMechanism : sbyte
{
    Sha256 = 1,
    Sha512 = 2,
}

/// <summary>The properties of the SCRAM mechanisms.</summary>
internal static class ScramMechanisms
{
    public static string SaslName(this ScramMechanism mechanism) => mechanism == ScramMechanism.Sha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";

    public static HashAlgorithmName Hash(this ScramMechanism mechanism) =>
        mechanism == ScramMechanism.Sha256 ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA512;

    public static int KeyBytes(this ScramMechanism mechanism) =>
        mechanism == ScramMechanism.Sha256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;
}
