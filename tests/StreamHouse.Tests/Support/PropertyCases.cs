using FsCheck;

namespace StreamHouse.Tests.Support;

/// <summary>The cases of a property: the same 100 in every normal run, and 5,000 new ones in the long run.</summary>
internal static class PropertyCases
{
    public static Config Config { get; } = Tier.IsLong
        ? Config.QuickThrowOnFailure.WithQuietOnSuccess(true).WithMaxTest(5000)
        : Config.QuickThrowOnFailure.WithQuietOnSuccess(true).WithMaxTest(100).WithReplay(17, 1);
}
