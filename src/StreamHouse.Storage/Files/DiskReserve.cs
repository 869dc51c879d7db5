using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Storage.Files;

/// <summary>
/// A file that only takes up space. On a full disk it shrinks step by step, so that changes that free space can still be written. Thread-safe.
/// </summary>
internal sealed class DiskReserve(DurableFiles files, string path)
{
    /// <summary>Full size of the file.</summary>
    public const long BytesMax = 8 << 20;

    private const int StepBytes = 1 << 20;
    private const int NoiseBytes = 64 << 10;
    private const int ProbeBytes = 16;

    private readonly Lock _gate = new();
    private long _bytes;
    private bool _hasShrunk;

    /// <summary>Frees all of the space.</summary>
    /// <exception cref="IOException">The file cannot be deleted.</exception>
    public void Release()
    {
        lock (_gate)
        {
            if (File.Exists(path))
            {
                File.Delete(path);
            }
            _bytes = 0;
        }
    }

    /// <summary>Frees some of the space. Returns false if only <paramref name="bytesLeft"/> or less are left.</summary>
    public bool TryShrink(long bytesLeft = 0)
    {
        lock (_gate)
        {
            if (_bytes <= bytesLeft || !File.Exists(path))
            {
                return false;
            }
            _bytes -= StepBytes;
            _hasShrunk = true;
            using FileStream file = new(path, FileMode.Open, FileAccess.Write);
            file.SetLength(_bytes);
            return true;
        }
    }

    /// <summary>Takes back what <see cref="TryShrink"/> has freed. Returns false if the disk has no room for that.</summary>
    public bool TryRegain()
    {
        lock (_gate)
        {
            if (_hasShrunk)
            {
                Refill();
                _hasShrunk = _bytes < BytesMax;
            }
            return !_hasShrunk;
        }
    }

    /// <summary>Takes up the full space again, or as much as the disk has.</summary>
    public void Refill()
    {
        lock (_gate)
        {
            // Somebody may have deleted the file to get some space.
            _bytes = File.Exists(path) ? _bytes : 0;
            if (_bytes == BytesMax)
            {
                return;
            }
            try
            {
                using SafeFileHandle file = files.Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite);
                while (_bytes < BytesMax)
                {
                    Fill(file);
                    _bytes += StepBytes;
                }
            }
            catch (IOException)
            {
                // Keep what could be reserved. A disk that fails shows in the writes of the database itself.
            }
        }
    }

    // On ZFS, fallocate reserves nothing, and a file system that compresses stores no zeros. Random bytes take up space on all of them.
    private void Fill(SafeFileHandle file)
    {
        byte[] noise = new byte[NoiseBytes];
        for (long position = _bytes; position < _bytes + StepBytes; position += noise.Length)
        {
            // A reserve of an earlier start stays as it is. Rewriting it would need free space where blocks are copied on write.
            if (RandomAccess.Read(file, noise.AsSpan(0, ProbeBytes), position + NoiseBytes - ProbeBytes) < ProbeBytes
                || !noise.AsSpan(0, ProbeBytes).ContainsAnyExcept((byte)0))
            {
                RandomNumberGenerator.Fill(noise);
                files.Write(file, noise, position, path);
            }
        }
    }
}
