// Sequelize; the argument is the phase: create, migrate or query.
const { Sequelize, DataTypes: T, Op } = require("sequelize");
const phase = process.argv[2], first = phase === "create";
const db = new Sequelize(`postgres://cairn@127.0.0.1:${process.env.PGPORT}/cairn`, { logging: false });
const show = (value) => console.log(JSON.stringify(value, null, 1));

const User = db.define("User", {
  email: { type: T.STRING(first ? 40 : 80), allowNull: false, unique: true },
  role: { type: T.ENUM(first ? ["reader", "admin"] : ["reader", "editor", "admin"]), defaultValue: "reader" },
  profile: T.JSONB,
  ...(first ? {} : { flags: T.ARRAY(T.ENUM("new", "muted")) }),
}, { indexes: [{ fields: ["role"] }] });
const Post = db.define("Post", { title: T.TEXT, price: T.DECIMAL(8, 2) }, { paranoid: true });
User.hasMany(Post, { onDelete: "CASCADE" });

const phases = {
  async create() {
    await db.sync({ force: true });
    await User.create({ email: "a@x", role: "admin", profile: { age: 3 }, Posts: [{ title: "one", price: 1.5 }] }, { include: Post });
  },
  async migrate() {
    await db.sync({ alter: true });
    await User.bulkCreate([{ email: "b@x", role: "editor", flags: ["new"] }, { email: "c@x" }]);
  },
  async query() {
    await db.sync();
    await db.transaction(async (transaction) => {
      const post = await Post.findOne({ lock: true, skipLocked: true, transaction });
      await post.increment("price", { transaction });
    });
    await User.upsert({ email: "c@x", profile: { age: 9 } });
    show((await User.findCreateFind({ where: { email: "d@x" } }))[1]);
    await User.create({ email: "a@x" }).catch((error) => show([error.name, error.fields]));
    show(await User.findAndCountAll({ attributes: ["id", "role", "flags"], order: ["role", "id"], limit: 5,
                                      include: { model: Post, attributes: ["price"] } }));
    show(await User.count({ where: { "profile.age": { [Op.gt]: 5 } } }));
    show(Object.entries(await User.describe()).sort().map(([name, column]) => [name, column, column.special.sort()]));
    await db.drop({});
  },
};
phases[phase]().finally(() => db.close());
