using System.Buffers.Text;
using System.Text;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.Runtime.Signing;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Links.Connections;
using StreamHouse.Links.Settings;

namespace StreamHouse.Links.Logins;

/// <summary>Makes the bearer token that Amazon MSK accepts: a presigned address of the action to connect. Nothing is sent to that address.</summary>
internal static class MskToken
{
    private static readonly TimeSpan Validity = TimeSpan.FromMinutes(15);

    // Temporary credentials can end before the signature does, and signing is cheap.
    private static readonly TimeSpan Reuse = TimeSpan.FromMinutes(1);

    /// <summary>Signs with the link's own access key, or else with the credentials that the SDK finds.</summary>
    public static async Task<BearerToken> SignAsync(SourceOptions link, DateTime now)
    {
        BasicAWSCredentials? own = link.User.Length > 0 ? new(link.User, link.ReadPassword()) : null;
        try
        {
            // The SDK can block, and would wait for a hanging service for minutes.
            return new BearerToken(await Task.Run(() => SignAsync(own, link.FindRegion(), now)).WaitAsync(link.Timeout), Reuse);
        }
        catch (Exception e)
        {
            string cause = SourceErrors.Quote(e.Message.ReplaceLineEndings(" "));
            throw new LinkException($"The link has no credentials of AWS. Give the server a role, or the link an access key. The SDK says: {cause}");
        }
    }

    public static async Task<string> SignAsync(AWSCredentials? credentials, string region, DateTime now)
    {
        AWSSigningRequest request = new()
        {
            HttpMethod = HttpMethod.Get,
            RequestUri = new Uri($"https://kafka.{region}.amazonaws.com/?Action=kafka-cluster%3AConnect"),
        };
        AWSSigV4Parameters signing = new()
        {
            Credentials = credentials ?? await DefaultAWSCredentialsIdentityResolver.GetCredentialsAsync(),
            Region = RegionEndpoint.GetBySystemName(region),
            Service = "kafka-cluster",
            SignedAt = now,
        };
        PresignResult signed = await AWSSigV4Signer.PresignAsync(request, signing, Validity);
        return Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{signed.Uri.AbsoluteUri}&User-Agent=streamhouse"));
    }
}
