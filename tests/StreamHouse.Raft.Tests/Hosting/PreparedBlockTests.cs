using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>The zeros ahead of small frames. Each file starts with other bytes behind its frames, so that the zeros show.</summary>
public sealed class PreparedBlockTests : FolderTest
{
    private const int Slot = FrameHeader.AlignmentBytes;
    private const byte Unwritten = 0xAA;

    private string Path => LogFile.PathOf(Folder, 1);

    [Theory]
    [InlineData(100, 1 << 20, (2 * Slot) + LogFile.PreparedBytes)]
    [InlineData(20_000, 1 << 20, 7 * Slot)]
    [InlineData(100, LogFile.PreparedBytes, 3 * Slot)]
    public void Only_a_small_frame_prepares_blocks_and_only_within_its_file(int recordBytes, int fileBytes, int writtenBytes)
    {
        using LogFile file = Create(fileBytes, spare: null);

        Append(file, recordBytes);

        byte[] bytes = Read();
        (bytes.Length, bytes.AsSpan().LastIndexOfAnyExcept(Unwritten) + 1).ShouldBe((fileBytes, writtenBytes));
    }

    [Fact]
    public void File_that_is_used_again_needs_no_zeros()
    {
        string spare = System.IO.Path.Combine(Folder, "old.spare");
        File.WriteAllBytes(spare, new byte[1 << 20]);
        using LogFile file = Create(1 << 20, spare);

        Append(file, 100);

        Read().AsSpan().LastIndexOfAnyExcept(Unwritten).ShouldBe((3 * Slot) - 1);
    }

    [Fact]
    public void Frames_of_all_sizes_survive_between_the_zeros()
    {
        Random random = new(5);
        List<int> written = [];
        for (int run = 0; run < 4; run++)
        {
            using FileLog log = new(Folder, 1 << 20);
            log.Recover().OrderBy(group => group.Id).Select(group => group.Snapshot.Payload.Span.Count((byte)1)).ShouldBe(written);
            for (int write = 0; write < 25; write++)
            {
                written.Add(random.Next(4) == 0 ? random.Next(100_000) : random.Next(5000));
                log.Write([new(written.Count, LogRecordKind.Snapshot, 1, 1, 0, Enumerable.Repeat((byte)1, written[^1]).ToArray())]);
            }
        }
    }

    private static void Append(LogFile file, int bytes) => file.Append(FrameHeader.Checksum(new byte[bytes]), new byte[bytes]);

    private LogFile Create(int bytes, string? spare)
    {
        var file = LogFile.Create(Folder, 1, bytes, spare);
        using var handle = File.OpenHandle(Path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(handle, Enumerable.Repeat(Unwritten, bytes - Slot).ToArray(), Slot);
        return file;
    }

    private byte[] Read()
    {
        using FileStream stream = new(Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        byte[] bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }
}
