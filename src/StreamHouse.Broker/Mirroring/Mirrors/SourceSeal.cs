using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// A mirror's hold on the seal of its source. Its row notes each request before it is sent, so that a cancellation undoes it. While either cluster
/// has a server without <see cref="SealClaims"/>, the seal has no owner. Thread-safe.
/// </summary>
internal sealed class SourceSeal(LinkServices services, IRemoteLog remote)
{
    /// <summary>Whether the source is sealed, and has taken this step of the mirror's present attempt.</summary>
    public static bool Has(StoredMirror mirror, MirrorSource source, SealStep step) => source.IsSealed && (!UsesClaims(mirror, source)
        || (mirror.HasClaim && TurnAt(source, mirror) is var turn
            && turn >= SealClaims.TurnOf(mirror.Attempt, step) && turn < SealClaims.TurnOf(mirror.Attempt, SealStep.Release)));

    /// <summary>Asks the source for a step. <see cref="Has"/> tells from its next description whether it has taken it.</summary>
    public async Task AskAsync(StoredMirror mirror, MirrorSource source, SealStep step, CancellationToken ct)
    {
        Invariant.Check(
            mirror.Phase == MirrorPhase.Sealing && step != SealStep.Release, "Only a planned promotion seals a source.", services.Loops.Latch);
        if (!UsesClaims(mirror, source))
        {
            if (await services.Book.ChangeAttemptAsync(mirror, static row => row with { OwnsSeal = true }, ct))
            {
                await remote.ChangeSettingAsync(mirror.Source, TopicConfig.SealedName, "true", ct);
            }
        }
        else if (TurnAt(source, mirror) is var turn && turn >= SealClaims.TurnOf(mirror.Attempt, SealStep.Release))
        {
            // An operator has removed the seal, or the source remembers a promotion from before a failback.
            await services.Book.ChangeAttemptAsync(mirror, row => row with { Attempt = SealClaims.AttemptAfter(turn) }, ct);
        }
        else if (await services.Book.ChangeAttemptAsync(mirror, static row => row with { HasClaim = true, OwnsSeal = false }, ct))
        {
            await ClaimAsync(mirror, step, ct);
        }
    }

    /// <summary>Gives up the mirror's hold. The source stays sealed if another owner holds it too.</summary>
    public async Task ReleaseAsync(StoredMirror mirror, CancellationToken ct)
    {
        Invariant.Check(mirror.Phase == MirrorPhase.Unsealing, "Only a cancellation removes a seal.", services.Loops.Latch);
        await (mirror.HasClaim ? ClaimAsync(mirror, SealStep.Release, ct) : remote.ChangeSettingAsync(mirror.Source, TopicConfig.SealedName, null, ct));
    }

    /// <summary>
    /// Seals the source of a planned promotion again if it has come back from a copy without the claim. An operator who removes the seal releases
    /// the claim, and that stays so. It asks only for a hold, because a takeover proves to a failback that the source has the mirror's history.
    /// </summary>
    public async Task RenewAsync(StoredMirror mirror, MirrorSource source, CancellationToken ct)
    {
        Invariant.Check(mirror.Phase == MirrorPhase.Promoted, "Only a promoted mirror renews a seal.", services.Loops.Latch);
        bool hadTakenOver = mirror is { IsForced: false, HasClaim: true };
        bool takesClaims = source.Settings?.ContainsKey(SealClaims.Name) == true && !source.IsMirror;
        if (!hadTakenOver || !takesClaims || TurnAt(source, mirror) >= SealClaims.TurnOf(mirror.Attempt, SealStep.Hold))
        {
            return;
        }
        try
        {
            await ClaimAsync(mirror, SealStep.Hold, ct);
        }
        catch (LinkException)
        {
            // The next round asks again. The stray offsets show what the source takes meanwhile.
        }
    }

    private static long TurnAt(MirrorSource source, StoredMirror mirror) =>
        SealClaims.Find(source.Settings!.GetValueOrDefault(SealClaims.Name, ""), source.IsSealed, mirror.Topic.ToString());

    // A promotion that has sealed the source without a claim also ends without one.
    private static bool UsesClaims(StoredMirror mirror, MirrorSource source) => mirror.HasClaim
        || (source.Settings!.ContainsKey(SealClaims.Name) && !(mirror.OwnsSeal && source.IsSealed));

    private Task ClaimAsync(StoredMirror mirror, SealStep step, CancellationToken ct) => remote.ChangeSettingAsync(
        mirror.Source, SealClaims.Name, SealClaims.Format(mirror.Topic.ToString(), SealClaims.TurnOf(mirror.Attempt, step)), ct);
}
