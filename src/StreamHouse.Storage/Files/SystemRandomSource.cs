using System.Security.Cryptography;
using StreamHouse.Broker;

namespace StreamHouse.Storage.Files;

/// <summary>Random bytes from the operating system.</summary>
public sealed class SystemRandomSource : IRandomSource
{
    /// <inheritdoc/>
    /// <inheritdoc/>
    public void Fill(Span<byte> destination) => RandomNumberGenerator.Fill(destination);
}
