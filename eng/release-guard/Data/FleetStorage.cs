using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.ReleaseGuard.Data;

/// <summary>An empty database of eng/postgres.sh, and an empty bucket of eng/s3-server.sh.</summary>
public sealed class FleetStorage(string databaseUrl, string endpoint, string bucket) : IStorage
{
    private const string KeyId = "TESTKEY";
    private const string Key = "TESTSECRET";

    public string Name => "fleet";

    private IEnumerable<string> Settings =>
    [
        "Mode=Distributed", "Cluster:AgentId=agent-1", $"Postgres:Url={databaseUrl}", $"S3:Bucket={bucket}", $"S3:EndpointUrl={endpoint}",
        $"S3:AccessKeyId={KeyId}", $"S3:SecretAccessKey={Key}", "S3:AllowHttp=true", "S3:CreateBucket=true",
    ];

    public Task<RunningServer> StartAsync(Programs programs, Features features, string dataFolder, IEnumerable<string> settings) =>
        RunningServer.StartAsync(programs, features, dataFolder, [.. Settings, .. settings]);

    /// <summary>Lets streamctl prove that the newest checkpoint in the bucket can be restored. Up to 0.6.0, those have no users.</summary>
    public Task<CommandResult> DrillAsync(Programs programs) => programs.Streamctl(
        ["cluster", "drill", "--from", $"s3://{bucket}", "--without-users"], "",
        new Dictionary<string, string>
        {
            ["AWS_ENDPOINT_URL"] = endpoint, ["AWS_ALLOW_HTTP"] = "true", ["AWS_ACCESS_KEY_ID"] = KeyId, ["AWS_SECRET_ACCESS_KEY"] = Key,
        });

    public async Task SaveAsync(string dataFolder, Baseline baseline)
    {
        string dump = (await Command.RunAsync("pg_dump", ["--no-owner", databaseUrl])).Succeeded();

        // Only some versions of psql know \restrict.
        await File.WriteAllLinesAsync(
            DumpIn(baseline), dump.Split('\n').Where(line => line != "" && line.Split(' ')[0] is not ("--" or "\\restrict" or "\\unrestrict")));
        using AmazonS3Client client = Connect();
        List<(string, byte[])> objects = [];
        await foreach (S3Object listed in client.Paginators.ListObjectsV2(new ListObjectsV2Request { BucketName = bucket }).S3Objects)
        {
            using GetObjectResponse response = await client.GetObjectAsync(bucket, listed.Key);
            using MemoryStream bytes = new();
            await response.ResponseStream.CopyToAsync(bytes);
            objects.Add((listed.Key, bytes.ToArray()));
        }
        TextArchive.Write(ArchiveIn(baseline), objects);
    }

    public async Task LoadAsync(Baseline baseline, string dataFolder)
    {
        // An upgrade keeps its database. So this one gets the place of the recorded one as the bucket's owner, if the release knew of owners.
        const string BecomeOwner =
            """
            DO $$ BEGIN
                UPDATE public.cluster SET identity = concat_ws(
                    '/', (SELECT system_identifier FROM pg_control_system()), (SELECT oid FROM pg_database WHERE datname = current_database()),
                    CAST(to_regclass('public.cluster') AS oid));
            EXCEPTION WHEN undefined_column THEN NULL;
            END $$
            """;
        string[] load = ["--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1", $"--file={DumpIn(baseline)}", $"--command={BecomeOwner}", databaseUrl];
        (await Command.RunAsync("psql", load)).Succeeded();
        using AmazonS3Client client = Connect();
        foreach ((string key, byte[] bytes) in TextArchive.Read(ArchiveIn(baseline)))
        {
            await client.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = key, InputStream = new MemoryStream(bytes) });
        }
    }

    private static string DumpIn(Baseline baseline) => Path.Combine(baseline.Folder, "fleet.database.sql");

    private static string ArchiveIn(Baseline baseline) => Path.Combine(baseline.Folder, "fleet.bucket.txt");

    private AmazonS3Client Connect() => new(
        new BasicAWSCredentials(KeyId, Key),
        new AmazonS3Config
        {
            ServiceURL = endpoint, ForcePathStyle = true, AuthenticationRegion = "us-east-1",
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        });
}
