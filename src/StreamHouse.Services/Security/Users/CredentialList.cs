using System.Collections;
using System.Collections.Immutable;

namespace StreamHouse.Services.Security.Users;

/// <summary>The credentials of one mechanism, in the order of their users' ids. Immutable.</summary>
internal sealed class CredentialList(ScramMechanism mechanism) : IReadOnlyList<ScramCredential>
{
    private static readonly Comparer<User> ById = Comparer<User>.Create(
        static (a, b) => a.Id != b.Id ? a.Id.CompareTo(b.Id) : string.CompareOrdinal(a.Name, b.Name));

    public ScramMechanism Mechanism => mechanism;

    public int Count => Users.Count;

    private ImmutableSortedSet<User> Users { get; init; } = ImmutableSortedSet.Create<User>(ById);

    public ScramCredential this[int index] => Users[index].Find(mechanism)!;

    /// <summary>Returns the list after a user was added, changed or removed.</summary>
    public CredentialList Replace(User? old, User? next)
    {
        ImmutableSortedSet<User> users = old is null ? Users : Users.Remove(old);
        users = next?.Find(mechanism) is null ? users : users.Add(next);
        return users == Users ? this : new(mechanism) { Users = users };
    }

    public IEnumerator<ScramCredential> GetEnumerator() => Users.Select(user => user.Find(mechanism)!).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
