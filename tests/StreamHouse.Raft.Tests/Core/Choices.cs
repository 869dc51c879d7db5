using FsCheck;
using FsCheck.Fluent;

namespace StreamHouse.Raft.Tests.Core;

/// <summary>The decisions of one case of a property. FsCheck generates the bytes, and shrinks them when the case fails.</summary>
internal sealed class Choices(byte[] bytes)
{
    private int _position;

    public bool AreLeft => _position < bytes.Length;

    /// <summary>Checks the same 300 cases in every normal run, and 5,000 new ones with <c>STREAMHOUSE_TEST_LONG=1</c>.</summary>
    public static void ForAll(Action<Choices> property)
    {
        Config config = Config.QuickThrowOnFailure.WithQuietOnSuccess(true).WithStartSize(50).WithEndSize(300);
        config = Tier.IsLong
            ? config.WithMaxTest(5000)
            : config.WithMaxTest(300).WithReplay(17, 1);
        Prop.ForAll<byte[]>(bytes => property(new Choices(bytes))).Check(config);
    }

    /// <summary>A number from 0 to <paramref name="count"/> - 1.</summary>
    public int Next(int count) => AreLeft ? bytes[_position++] % count : 0;

    public bool Flip() => Next(2) == 1;

    public T[] Some<T>(IEnumerable<T> items) => [.. items.Where(_ => Flip())];
}
