using System.Security.Cryptography;
using StreamHouse.Broker;

namespace StreamHouse.Hosting.Engines;

/// <summary>Random bytes from the operating system.</summary>
internal sealed class SystemRandomSource : IRandomSource
{
    /// <inheritdoc/>
    public void Fill(Span<byte> destination) => RandomNumberGenerator.Fill(destination);
}
