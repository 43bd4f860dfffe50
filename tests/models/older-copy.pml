/*
 * Three voters, and a node that returns on an older copy of its directory (docs/design/decisions/identity.md), for Spin. See ./run for the sizes.
 * Every follower gets offers (docs/design/decisions/one-round-trip.md).
 *
 * Elections and the survey of the members take several steps. A message may arrive at any later time, twice or never. Disks are
 * synchronous, the members do not change, and the copy is always detected. Node 0 begins as the leader of term 1.
 *
 * WITHOUT names a rule to leave out, which must yield a counterexample.
 */
#define FENCE     1 /* A member answers the survey only after it has stopped receiving from the node's earlier process. */
#define LOG_FLOOR 2 /* No vote for a log below the most up-to-date one of the survey. */
#define OWN_FLOOR 3 /* Not even for its own. */
#define NEXT_TERM 4 /* The node enters T + 1, not T. */
#define ASK_ALL   5 /* Both other members answer. */
#define NEEDS(rule, holds) (WITHOUT == rule || (holds))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

#define LOG(n, k) log[(n) * (LENGTH + 1) + (k)]
#define SENT(u, k) sent[(u) * (LENGTH + 1) + (k)]
#define AT(u, n) ((u) * 3 + (n))
#define RANK(n) (LOG(n, last[n]) * 4 + last[n])
#define MATCHES(n, k) ((k) <= last[n] && LOG(n, k) == SENT(term[n], k))
#define ACTIVE(n) (n != copy || !surveying)
#define HEARS(n) (role[n] != LEADER && leader[term[n]] && !deaf[AT(term[n], n)])
#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2

byte term[3], role[3], last[3];
byte log[3 * (LENGTH + 1)];         /* an entry is its term */
bool voted[3];

/* By term. `leader` is 1 + the node. */
byte leader[TERMS + 1], commit[TERMS + 1], offer[TERMS + 1], acked[TERMS + 1], sent[(TERMS + 1) * (LENGTH + 1)];

/* By term and node. */
byte asked[(TERMS + 1) * 3];        /* the rank of the log in its vote request */
byte askedTo[(TERMS + 1) * 3];      /* the nodes that may still receive that request, as a bit mask */
bool granted[(TERMS + 1) * 3];      /* a vote is on its way to it */
bool deaf[(TERMS + 1) * 3];         /* it receives nothing more from the leader */

byte chosen[LENGTH + 1];            /* all that any node has committed */

byte copy = 3;                      /* the node on an older copy; 3 if there is none */
byte answered, floorTerm, floorRank, rollbacks;
bool surveying;

byte a, b;                          /* the arguments of the next step */
hidden byte k, u;

inline committed(n, upTo) {
    for (k : 1 .. upTo) { assert(!chosen[k] || chosen[k] == LOG(n, k)); chosen[k] = LOG(n, k) }
}

inline truncate(n, upTo) {
    last[n] = upTo;
    for (k : last[n] + 1 .. LENGTH) { LOG(n, k) = 0 }
}

inline enter(n, next) {
    acked[term[n]] = (role[n] == LEADER -> 0 : acked[term[n]]);
    term[n] = next; role[n] = FOLLOWER; voted[n] = false
}

inline append() {
    last[a]++;
    LOG(a, last[a]) = term[a];
    for (k : 0 .. LENGTH) { SENT(term[a], k) = LOG(a, k) }
    offer[term[a]] = (LOG(a, commit[term[a]]) == term[a] -> last[a] : 0)
}

inline advanceCommit() {
    commit[term[a]] = acked[term[a]];
    committed(a, commit[term[a]]);
    offer[term[a]] = last[a]
}

/* a stores and acknowledges entry b + 1, and commits it if it was offered. A committed entry of a later term ends a copy's restriction. */
inline replicate() {
    u = term[a];
    role[a] = FOLLOWER;
    if
    :: !MATCHES(a, b + 1) ->
        assert(!chosen[b + 1] || chosen[b + 1] != LOG(a, b + 1) || u < LOG(a, b + 1));
        truncate(a, b); last[a]++; LOG(a, b + 1) = SENT(u, b + 1)
    :: else
    fi;
    if :: role[leader[u] - 1] == LEADER && term[leader[u] - 1] == u -> acked[u] = MAX(acked[u], b + 1) :: else fi;
    if :: offer[u] > b && LOG(a, b + 1) == u -> committed(a, b + 1) :: else fi;
    if :: a == copy && MAX(offer[u], commit[u]) > b && LOG(a, b + 1) >= floorTerm -> copy = 3; floorTerm = 0; floorRank = 0 :: else fi
}

inline campaign() {
    enter(a, term[a] + 1);
    role[a] = CANDIDATE; voted[a] = true;
    asked[AT(term[a], a)] = RANK(a); askedTo[AT(term[a], a)] = 7
}

inline lead() {
    assert(!leader[term[a]]);
    leader[term[a]] = a + 1; role[a] = LEADER;
    granted[AT(term[a], a)] = false; asked[AT(term[a], a)] = 0; askedTo[AT(term[a], a)] = 0
}

/* a restarts on a copy with b entries. */
inline rollBack() {
    rollbacks++;
    truncate(a, b);
    enter(a, LOG(a, b));
    for (u : 1 .. TERMS) { granted[AT(u, a)] = false }
    copy = a; surveying = true; floorTerm = term[a]; floorRank = RANK(a); answered = 1 << a
}

/* b drops what the earlier process of a has sent, and answers the survey. */
inline answer() {
    for (u : 1 .. TERMS) {
        if
        :: WITHOUT != FENCE ->
            deaf[AT(u, b)] = deaf[AT(u, b)] || leader[u] == a + 1;
            askedTo[AT(u, a)] = askedTo[AT(u, a)] & ~(1 << b)
        :: else
        fi;
        granted[AT(u, a)] = false
    }
    answered = answered | 1 << b; floorTerm = MAX(floorTerm, term[b]); floorRank = MAX(floorRank, RANK(b))
}

inline rejoin() {
    floorTerm = floorTerm + (WITHOUT != NEXT_TERM);
    enter(a, floorTerm);
    surveying = false; answered = 0
}

active proctype cluster() {
    d_step {
        for (k : 0 .. 2) { term[k] = 1; voted[k] = true; LOG(k, 0) = 1 }
        SENT(1, 0) = 1; leader[1] = 1; role[0] = LEADER
    }
end:
    do
    :: atomic {
        select (a : 0 .. 2); select (b : 0 .. 2); skip;
        if
        :: b == 0 && role[a] == LEADER && last[a] < LENGTH -> d_step { append() }
        :: b == 0 && role[a] == LEADER && acked[term[a]] > commit[term[a]] && LOG(a, acked[term[a]]) == term[a] ->
            d_step { advanceCommit() }
        :: b < LENGTH && ACTIVE(a) && HEARS(a) && MATCHES(a, b) && SENT(term[a], b + 1) -> d_step { replicate() }
        :: b == 0 && ACTIVE(a) && term[a] < TERMS -> d_step { enter(a, term[a] + 1) }
        :: b == 0 && ACTIVE(a) && term[a] < TERMS -> d_step { campaign() }
        :: a != b && ACTIVE(a) && !voted[a] && (askedTo[AT(term[a], b)] >> a & 1) && asked[AT(term[a], b)] >= RANK(a) &&
            NEEDS(LOG_FLOOR, a != copy || asked[AT(term[a], b)] >= floorRank) ->
            d_step { voted[a] = true; granted[AT(term[a], b)] = true } /* a votes for b */
        :: b == 0 && role[a] == CANDIDATE && granted[AT(term[a], a)] && NEEDS(OWN_FLOOR, a != copy || RANK(a) >= floorRank) ->
            d_step { lead() }
        :: copy == 3 && rollbacks < ROLLBACKS && b <= last[a] -> d_step { rollBack() }
        :: a == copy && surveying && !(answered >> b & 1) -> d_step { answer() }
        :: b == 0 && a == copy && surveying && answered != 1 << a && NEEDS(ASK_ALL, answered == 7) && floorTerm < TERMS ->
            d_step { rejoin() }
        :: else
        fi;
        a = 0; b = 0
    }
    od
}
