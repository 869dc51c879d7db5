using System.Buffers;
using static StreamHouse.Broker.Groups.MembershipFields;

namespace StreamHouse.Broker.Groups;

/// <summary>The stored part of a member of a share group. docs/internals/kafka.md has the format.</summary>
internal sealed record ShareProfile(string Id, string ClientId, string ClientHost, string RackId, string[] Topics)
{
    // Versions 1 and 2 are those of consumer groups.
    private const ushort Version = 3;

    /// <summary>Estimates the member's memory. The stored form is smaller.</summary>
    public long Bytes =>
        400 + (3L * (Id.Length + ClientId.Length + ClientHost.Length + RackId.Length)) + Topics.Sum(static t => 64 + (3L * t.Length));

    public static byte[] Encode(IEnumerable<ShareProfile> members)
    {
        ArrayBufferWriter<byte> output = new(1024);
        WriteVersion(output, Version);
        foreach (ShareProfile member in members)
        {
            Write(output, member.Id);
            Write(output, member.ClientId);
            Write(output, member.ClientHost);
            Write(output, member.RackId);
            WriteNames(output, member.Topics);
        }
        return output.WrittenSpan.ToArray();
    }

    /// <exception cref="InvalidDataException">The bytes are damaged, or of a newer version.</exception>
    public static List<ShareProfile> Read(ReadOnlyMemory<byte> stored)
    {
        MembershipReader input = new(stored);
        if (input.UInt16() != Version)
        {
            throw new InvalidDataException("Its version is unknown.");
        }
        List<ShareProfile> members = [];
        while (!input.IsAtEnd)
        {
            members.Add(new(input.Text(), input.Text(), input.Text(), input.Text(), ReadNames(ref input)));
        }
        return members;
    }
}
