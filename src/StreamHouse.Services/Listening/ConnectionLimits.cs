using System.Globalization;
using StreamHouse.Services.Starting;

namespace StreamHouse.Services.Listening;

/// <summary>Maximum open connections of each front end.</summary>
/// <remarks>
/// Connections and files share the process's file descriptors. If connections could use all of them, the server could no longer open its own files.
/// </remarks>
internal sealed record ConnectionLimits(int Grpc, int Http, int Kafka)
{
    /// <summary>Descriptors reserved for files and connections that the server opens itself: logs, objects, the object store, libraries.</summary>
    public const int Reserve = 160;

    /// <summary>With fewer connections than this the server would be of no use.</summary>
    private const int ConnectionsMin = 32;

    /// <summary>Reduces the limits in proportion until they fit into the descriptors that are left.</summary>
    /// <param name="descriptorsMax">The limit of open files.</param>
    /// <param name="descriptorsOpen">Number of descriptors in use when no client is connected.</param>
    /// <exception cref="StartupException">There are too few descriptors for a server.</exception>
    public ConnectionLimits Fit(long descriptorsMax, int descriptorsOpen)
    {
        long left = descriptorsMax - descriptorsOpen - Reserve;
        long wanted = (long)Grpc + Http + Kafka;
        if (left >= wanted)
        {
            return this;
        }
        if (left < ConnectionsMin)
        {
            throw new StartupException(
                ExitCode.Failure,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The limit of open files is {descriptorsMax}, but the server needs at least {descriptorsOpen + Reserve + ConnectionsMin}. ")
                    + "Raise it: ulimit -n 65536, or LimitNOFILE=65536 in a systemd unit.");
        }
        return new ConnectionLimits(Share(Grpc), Share(Http), Share(Kafka));

        int Share(int limit) => (int)Math.Max(1, limit * left / wanted);
    }

    /// <summary>Leaves the descriptors of a tenth of the gRPC connections to the other servers, which open a few each.</summary>
    public ConnectionLimits BesidePeers() => this with { Grpc = Grpc - (Grpc / 10) };
}
