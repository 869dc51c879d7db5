namespace StreamHouse.Services.Security.Rights;

/// <summary>The operations that some ACLs allow and deny. Bit n stands for operation n.</summary>
internal readonly record struct Operations(int Allowed, int Denied)
{
    /// <summary>The operations that are allowed and not denied.</summary>
    public int Granted => Allowed & ~Denied;

    public static Operations operator |(Operations one, Operations other) => new(one.Allowed | other.Allowed, one.Denied | other.Denied);

    public static int Bit(AclOperation operation) => 1 << (int)operation;

    /// <summary>Returns the operations that change nothing. Reading a group is not among them, because it commits offsets.</summary>
    public static int WithoutChanges(ResourceType type) =>
        Bit(AclOperation.Describe) | Bit(AclOperation.DescribeConfigs) | (type == ResourceType.Topic ? Bit(AclOperation.Read) : 0);

    /// <summary>Returns the effect of an ACL. An allowed operation may imply another one. A denied one never does.</summary>
    public static Operations Of(Acl acl)
    {
        int named = acl.Operation == AclOperation.All ? ~0 : Bit(acl.Operation);
        int implied = acl.Operation switch
        {
            AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter => Bit(AclOperation.Describe),
            AclOperation.AlterConfigs => Bit(AclOperation.DescribeConfigs),
            _ => 0,
        };
        return acl.Permission == AclPermission.Allow ? new Operations(named | implied, 0) : new Operations(0, named);
    }
}
