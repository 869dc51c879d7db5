using System.Net;

namespace StreamHouse.Replication;

/// <summary>Translates texts between the server and the Raft library.</summary>
internal static class RaftTexts
{
    /// <summary>Returns an error without the library's advice. That names ids and groups, which an operator does not choose.</summary>
    public static string Explain(Exception e) => e.Message.Split(
        [" Start a node with", " Start the node with", " Empty this replica's", " Restore it from", " Check the ids"], StringSplitOptions.None)[0];

    public static DnsEndPoint EndPointOf(string address) =>
        new(address[..address.LastIndexOf(':')].Trim('[', ']'), int.Parse(address.AsSpan(address.LastIndexOf(':') + 1), provider: null));
}
