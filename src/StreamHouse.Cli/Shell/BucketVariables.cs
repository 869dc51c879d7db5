using StreamHouse.Storage.Objects;

namespace StreamHouse.Cli.Shell;

/// <summary>Reads the variables that name a bucket, as a server does.</summary>
internal static class BucketVariables
{
    /// <summary>Returns null if they name none.</summary>
    public static IBucketSettings? Read(Func<string, string?> environment)
    {
        IBucketSettings? bucket = (S3StoreOptions.FromEnvironment(environment), AzureStoreOptions.FromEnvironment(environment)) switch
        {
            (var s3, null) => s3,
            (null, var azure) => azure,
            _ => throw new CommandException(ExitCode.Usage, "STREAMHOUSE_BUCKET and STREAMHOUSE_CONTAINER are both set.", "Remove one of them."),
        };
        return bucket?.Validate() is [string problem, ..] ? throw new CommandException(ExitCode.Usage, problem) : bucket;
    }
}
