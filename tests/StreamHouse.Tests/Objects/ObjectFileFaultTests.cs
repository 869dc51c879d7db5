extern alias storage;

using Microsoft.Win32.SafeHandles;
using storage::StreamHouse.Storage.Files.Systems;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Tests.Objects;

/// <summary>A write into the page cache must pass <c>DurableFiles</c>, which turns every failure into an <see cref="IOException"/>.</summary>
public sealed class ObjectFileFaultTests
{
    private const int StepBytes = 1 << 20;

    [Theory]
    [InlineData(61)]
    [InlineData(StepBytes)]
    public void Refused_write_is_reported_as_the_system_files_report_it(int pieceBytes)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux leaves objects in the page cache.");
        string path = Path.Join(Path.GetTempPath(), $"refusing-{Guid.NewGuid():N}");
        try
        {
            using ObjectFile file = new(new RefusingFiles(), path, 2 * StepBytes, AlignedMemory.Allocate(StepBytes))
            {
                Pace = new(new DiskTurns(TimeProvider.System) { AreUploadsAwaited = () => false }),
                TryMakeRoom = () => true,
            };

            Should.Throw<IOException>(() =>
            {
                foreach (byte[] piece in new byte[StepBytes].Chunk(pieceBytes))
                {
                    file.Append(piece, Ct);
                }
            });
        }
        finally
        {
            File.Delete(path);
        }
    }

    /// <summary>Its new files are open only for reading, so the system refuses each write.</summary>
    private sealed class RefusingFiles : PosixFiles
    {
        public override SafeFileHandle CreateLocked(string path, long bytes) => File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Read);

        public override void Write(SafeFileHandle file, ReadOnlySpan<byte> data, long position, string path) =>
            new LinuxFiles().Write(file, data, position, path);
    }
}
