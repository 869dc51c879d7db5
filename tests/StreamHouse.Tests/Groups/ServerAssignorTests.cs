using StreamHouse.Broker.Assigning;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Groups;

public sealed class ServerAssignorTests
{
    private readonly Dictionary<string, TopicDescription> _topics = [];
    private readonly List<AssignedMember> _members = [];

    [Fact]
    public void Uniform_moves_only_what_a_new_member_gets_and_what_a_leaving_member_had()
    {
        Random random = new(1);
        string[] names = [.. Enumerable.Range(0, 5).Select(i => AddTopic($"t{i}", random.Next(1, 30)))];
        Add("first", names);
        Assign();
        for (int step = 0; step < 300; step++)
        {
            AssignedMember changed = _members[random.Next(_members.Count)];
            if (_members.Count == 1 || random.Next(2) == 0)
            {
                changed = Add($"m{random.Next()}", names);
            }
            else
            {
                _members.Remove(changed);
            }

            Assign().ShouldBe(changed.Target.Length, $"step {step}");
            (_members.Max(m => m.Target.Length) - _members.Min(m => m.Target.Length)).ShouldBeLessThanOrEqualTo(1);
        }
    }

    [Fact]
    public void Uniform_with_different_subscriptions_leaves_no_useful_move_and_is_stable()
    {
        Random random = new(2);
        string[] names = [.. Enumerable.Range(0, 6).Select(i => AddTopic($"t{i}", random.Next(1, 20)))];
        for (int step = 0; step < 200; step++)
        {
            _members.RemoveAll(_ => random.Next(8) == 0);
            Add($"m{step}", [.. names.Where(_ => random.Next(2) == 0)]);
            Assign();

            foreach (TopicDescription topic in _topics.Values)
            {
                List<AssignedMember> subscribers = _members.FindAll(m => m.Subscription.Names.Contains(topic.Name));
                List<AssignedMember> owners = _members.FindAll(m => m.Target.Any(p => p.Topic == topic.Id));
                owners.Except(subscribers).ShouldBeEmpty();
                owners.SelectMany(m => m.Target).Where(p => p.Topic == topic.Id).Select(p => p.Partition).Order()
                    .ShouldBe(Enumerable.Range(0, subscribers.Count > 0 ? topic.Partitions : 0));
                owners.Where(owner => owner.Target.Length > subscribers.Min(m => m.Target.Length) + 1).ShouldBeEmpty();
            }
            Assign().ShouldBe(0);
        }
    }

    [Fact]
    public void Uniform_balances_the_largest_group()
    {
        string[] names = [.. Enumerable.Range(0, 10).Select(i => AddTopic($"t{i}", 1000))];
        Add("first", names);
        Assign();
        Enumerable.Range(1, 1999).ToList().ForEach(i => Add($"m{i}", names));

        Assign().ShouldBe(9995);

        _members.ShouldAllBe(m => m.Target.Length == 5);
    }

    [Fact]
    public void Range_divides_equal_topics_alike_and_places_static_members_by_name()
    {
        string[] names = [AddTopic("a", 5), AddTopic("b", 5)];
        AssignedMember dynamic = Add("1", names, assignor: Assignors.Range);
        AssignedMember second = Add("2", names, instance: "y");
        AssignedMember first = Add("3", names, instance: "x");

        Assign();

        first.Target.Select(p => p.Partition).ShouldBe([0, 1, 0, 1]);
        second.Target.Select(p => p.Partition).ShouldBe([2, 3, 2, 3]);
        dynamic.Target.Select(p => p.Partition).ShouldBe([4, 4]);
    }

    private string AddTopic(string name, int partitions)
    {
        _topics[name] = new(new TopicId(Guid.NewGuid()), name, partitions, Durability.Local, TopicConfig.Default, DateTimeOffset.UnixEpoch);
        return name;
    }

    private AssignedMember Add(string id, string[] topics, string? instance = null, string assignor = "")
    {
        _members.Add(new AssignedMember(id, instance) { Subscription = new(topics, "", [], assignor) });
        return _members[^1];
    }

    // Returns the number of partitions with a new owner.
    private int Assign()
    {
        Assignors.Assign(_members, _topics.GetValueOrDefault);
        int moved = _members.Sum(m => m.Target.Except(m.Assigned).Count());
        _members.ForEach(m => m.Assigned = m.Target);
        return moved;
    }
}
