using System.Runtime.InteropServices;
using StreamHouse.Server.Lifetime;

namespace StreamHouse.Tests.Server;

public sealed class NativeHeapTests
{
    [Fact]
    public void Free_pages_between_used_blocks_return_to_Linux()
    {
        nint[] blocks = [.. Enumerable.Range(0, 200).Select(_ => Marshal.AllocHGlobal(32 << 10))];
        nint[] kept = [.. blocks.Where((_, index) => index % 2 == 0)];
        Array.ForEach([.. blocks.Except(kept)], Marshal.FreeHGlobal);

        bool hasFreed = NativeHeap.Trim();

        Array.ForEach(kept, Marshal.FreeHGlobal);
        hasFreed.ShouldBe(OperatingSystem.IsLinux());
    }
}
