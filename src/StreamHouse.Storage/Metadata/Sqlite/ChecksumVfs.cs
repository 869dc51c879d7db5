using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace StreamHouse.Storage.Metadata.Sqlite;

/// <summary>
/// Two layers over SQLite's own file system (https://www.sqlite.org/vfs.html). Both check each sealed page that they read. One also seals each
/// page that it writes. The process's other databases do not use them. Thread-safe.
/// </summary>
internal static unsafe class ChecksumVfs
{
    /// <summary>SQLITE_IOERR_DATA, the result of reading a damaged page.</summary>
    public const int WrongChecksum = 8202;

    // SQLITE_OPEN_MAIN_DB, SQLITE_OPEN_WAL and SQLITE_IOCAP_SUBPAGE_READ
    private const int MainFile = 0x100;
    private const int LogFile = 0x8_0000;
    private const int ReadsPartsOfPages = 0x8000;

    private static readonly Vfs* Inner = FindInner();
    private static readonly ConcurrentDictionary<(nint Inner, bool Seals), nint> Tables = [];

    [ThreadStatic]
    private static long _unsealedReads;

    /// <summary>The name of the layer that only checks. Null if the host has brought a SQLite library that cannot be extended.</summary>
    public static string? Checking { get; } = Register(&OpenChecking);

    /// <summary>The name of the layer that also seals. It is only safe for a file whose pages reserve the trailer.</summary>
    public static string? Sealing { get; } = Register(&OpenSealing);

    /// <summary>How many pages without a checksum this thread has read.</summary>
    public static long UnsealedReads => _unsealedReads;

    // The layouts below are those of version 3. The frames of the write-ahead log have the machine's byte order.
    private static Vfs* FindInner()
    {
        var find = (delegate* unmanaged[Cdecl]<byte*, Vfs*>)SqliteNative.FindExport("sqlite3_vfs_find");
        Vfs* inner = find == null || !BitConverter.IsLittleEndian ? null : find(null);
        return inner != null && inner->Version >= 3 ? inner : null;
    }

    private static string? Register(delegate* unmanaged[Cdecl]<Vfs*, byte*, Methods**, int, int*, int> open)
    {
        if (Inner == null)
        {
            return null;
        }

        // A process can load this assembly more than once.
        string name = $"streamhouse-{Guid.NewGuid():N}";
        var layer = (Vfs*)NativeMemory.Alloc((nuint)sizeof(Vfs));
        *layer = *Inner;
        (layer->Version, layer->Next, layer->Name) = (3, 0, Marshal.StringToCoTaskMemUTF8(name));
        layer->Open = open;
        return ((delegate* unmanaged[Cdecl]<Vfs*, int, int>)SqliteNative.FindExport("sqlite3_vfs_register"))(layer, 0) == 0 ? name : null;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OpenChecking(Vfs* layer, byte* name, Methods** file, int flags, int* granted) => Open(name, file, flags, granted, seals: false);

    // Each change passes the write-ahead log. A checkpoint then copies sealed pages, also if another program runs it.
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OpenSealing(Vfs* layer, byte* name, Methods** file, int flags, int* granted) =>
        Open(name, file, flags, granted, seals: (flags & LogFile) != 0);

    // An open file begins with the pointer to its methods.
    private static int Open(byte* name, Methods** file, int flags, int* granted, bool seals)
    {
        int result = Inner->Open(Inner, name, file, flags, granted);
        if (result == 0 && (flags & (MainFile | LogFile)) != 0)
        {
            *file = (Methods*)Tables.GetOrAdd(((nint)(*file), seals), static key => Wrap((Methods*)key.Inner, key.Seals));
        }
        return result;
    }

    private static nint Wrap(Methods* inner, bool seals)
    {
        var table = (Methods*)NativeMemory.AllocZeroed((nuint)sizeof(Methods));

        // Version 3 only adds the methods that map pages into memory, which would bypass the check.
        NativeMemory.Copy(inner, table, (nuint)((inner->Version >= 2 ? (byte*)&table->Inner : (byte*)&table->SharedMemory) - (byte*)table));
        table->Version = Math.Min(inner->Version, 2);
        table->Inner = inner;
        table->Read = &Read;
        table->Describe = &Describe;
        if (seals)
        {
            table->Write = &Write;
        }
        return (nint)table;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Read(Methods** file, byte* buffer, int bytes, long position)
    {
        int result = (*file)->Inner->Read(file, buffer, bytes, position);
        if (result != 0 || bytes != PageTrailer.PageBytes)
        {
            return result;
        }
        ReadOnlySpan<byte> page = new(buffer, bytes);
        if (PageTrailer.IsSealed(page))
        {
            return PageTrailer.Matches(page) ? 0 : WrongChecksum;
        }
        _unsealedReads++;
        return 0;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Write(Methods** file, byte* buffer, int bytes, long position)
    {
        if (bytes == PageTrailer.PageBytes)
        {
            PageTrailer.Seal(new Span<byte>(buffer, bytes));
        }
        return (*file)->Inner->Write(file, buffer, bytes, position);
    }

    // Otherwise SQLite would read long values without the trailers of their pages.
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Describe(Methods** file) => (*file)->Inner->Describe(file) & ~ReadsPartsOfPages;

    /// <summary><c>sqlite3_vfs</c></summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Vfs
    {
        public int Version;
        public int FileBytes;
        public int PathBytesMax;
        public nint Next;
        public nint Name;
        public nint Data;
        public delegate* unmanaged[Cdecl]<Vfs*, byte*, Methods**, int, int*, int> Open;
        public InlineArray15<nint> Others;
    }

    /// <summary><c>sqlite3_io_methods</c> of version 2, followed by the table that it wraps.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Methods
    {
        public int Version;
        public nint Close;
        public delegate* unmanaged[Cdecl]<Methods**, byte*, int, long, int> Read;
        public delegate* unmanaged[Cdecl]<Methods**, byte*, int, long, int> Write;
        public InlineArray8<nint> Others;
        public delegate* unmanaged[Cdecl]<Methods**, int> Describe;
        public InlineArray4<nint> SharedMemory;
        public Methods* Inner;
    }
}
