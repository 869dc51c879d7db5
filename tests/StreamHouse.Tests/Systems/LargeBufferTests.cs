using System.Buffers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Services.Listening;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.NodeLogs;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Tests.Systems;

/// <summary>The large buffers for disks and sockets.</summary>
public sealed class LargeBufferTests : FolderTest
{
    [Fact]
    public void Buffers_that_share_huge_pages_keep_their_bytes_while_others_are_freed()
    {
        BufferPool pool = new(bytesMax: 0, MemoryPages.Release) { Arena = new(MemoryPages.AllocateForDisk, MemoryPages.Release, MemoryPages.Prepare) };

        Parallel.For(1, 5, thread =>
        {
            for (int round = 0; round < 10; round++)
            {
                SharedBuffer[] held = [.. Enumerable.Range(0, 9).Select(_ => pool.Rent(HugePageArena.BufferBytes))];
                Array.ForEach(held, buffer => buffer.Span.Fill((byte)thread));
                foreach (SharedBuffer buffer in held.Shuffle())
                {
                    buffer.Span.ContainsAnyExcept((byte)thread).ShouldBeFalse();
                    buffer.Release();
                }
            }
        });

        pool.Bytes.ShouldBe(0);
    }

    [Theory]
    [InlineData(6, HugePageArena.BufferBytes)]
    [InlineData(12, 0)]
    public void Idle_huge_pages_outlast_a_pause_between_bursts(int calls, int bytesLeft)
    {
        BufferPool pool = new(bytesMax: 8 << 20) { Arena = new(bytes => new byte[bytes], freeing: null) };
        pool.Rent(HugePageArena.BufferBytes).Release();
        pool.Rent(1).Release();

        for (int i = 0; i < calls; i++)
        {
            pool.DropIdle();
        }

        pool.Bytes.ShouldBe(bytesLeft);
    }

    [Fact]
    public void A_huge_page_is_freed_with_its_second_buffer_and_a_chunk_with_its_last()
    {
        List<int> freed = [];
        HugePageArena arena = new(bytes => new byte[bytes], memory => freed.Add(memory.Length));
        (ArraySegment<byte> first, ArraySegment<byte> second) = (arena.Take(), arena.Take());

        arena.Free(first);
        freed.ShouldBeEmpty();
        arena.Free(second);

        freed.ShouldBe([AlignedMemory.HugePageBytes]);
        ReferenceEquals(arena.Take().Array, first.Array).ShouldBeFalse();
    }

    [Fact]
    public async Task Zeros_ahead_of_small_writes_touch_neither_data_nor_the_end_of_the_file()
    {
        byte[] expected = new byte[2 << 20];
        new Random(1).NextBytes(expected);
        using (FolderLogDevice device = new(Folder))
        {
            ILogFile file = await device.CreateAsync("log", expected.Length, Ct);
            Memory<byte> frame = device.AllocateBuffer(8192);

            // The second pass is that of a reused file, and ends early.
            foreach (int at in Enumerable.Range(0, 256).Concat(Enumerable.Range(0, 70)).Select(i => i * frame.Length))
            {
                expected.AsMemory(at, frame.Length).CopyTo(frame);
                await file.WriteDurablyAsync(at, frame, Ct);
            }
        }

        (await File.ReadAllBytesAsync(Path.Join(Folder, "log"), Ct)).AsSpan().SequenceEqual(expected).ShouldBeTrue();
    }

    [Theory]
    [InlineData(1, 3_000_000)]
    [InlineData(4096, 1_048_577)]
    [InlineData(2_000_001, 3_000_000)]
    [InlineData(3_500_001, 2_000_000)]
    public async Task A_long_read_needs_no_alignment(int position, int length)
    {
        byte[] stored = new byte[3_500_001];
        new Random(1).NextBytes(stored);
        using FolderObjectStore store = new(new FolderStoreOptions { Path = Folder });
        await store.PutAsync("key", [stored], Ct);
        Memory<byte> buffer = new byte[length + 1].AsMemory(1);

        int read = await store.ReadAsync("key", position, buffer, Ct);

        buffer.Span[..read].SequenceEqual(stored.AsSpan(position, Math.Min(length, stored.Length - position))).ShouldBeTrue();
    }

    [Fact]
    public void The_next_page_is_prepared_once_the_last_one_is_used_up()
    {
        List<Memory<byte>> prepared = [];
        HugePageArena arena = new(bytes => new byte[bytes], freeing: null, prepared.Add);
        arena.Take();
        prepared.ShouldBeEmpty();

        arena.Take();

        prepared.ShouldHaveSingleItem().Span.Overlaps(arena.Take()).ShouldBeTrue();
    }

    [Fact]
    public async Task Kestrel_gets_a_limited_number_of_large_blocks()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore();
        SocketBlocks.AddTo(builder.Services);
        await using WebApplication app = builder.Build();
        using MemoryPool<byte> pool = app.Services.GetRequiredService<IMemoryPoolFactory<byte>>().Create();

        IMemoryOwner<byte>[] blocks = [.. Enumerable.Range(0, 100).Select(_ => pool.Rent())];

        blocks.Count(block => block.Memory.Length == SocketBlocks.BlockBytes).ShouldBe(SocketBlocks.BlocksMax);
        blocks[0].Dispose();
        pool.Rent().ShouldBeSameAs(blocks[0]);
    }
}
